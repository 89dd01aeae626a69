using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>Only the services have the key. The brokers, their disks and their administrators see encrypted values.</summary>
public sealed class EncryptedRecords : Sample
{
    [Fact]
    public async Task Only_services_with_the_key_can_read_the_values()
    {
        var encrypted = new EncryptingSerializer<Patient>(Serializers.Default<Patient>(), RandomNumberGenerator.GetBytes(32));
        await Client.CreateProducer(encrypted).SendAsync(new("patients", "17", new("Ada", "a broken leg")), Limit);

        Assert.Equal("a broken leg", (await ReadAsync(encrypted)).Diagnosis);
        Assert.DoesNotContain("leg", Encoding.UTF8.GetString(await ReadAsync(Serializers.Default<byte[]>())), StringComparison.Ordinal);
        var other = new EncryptingSerializer<Patient>(Serializers.Default<Patient>(), RandomNumberGenerator.GetBytes(32));
        await Assert.ThrowsAsync<DeserializationException>(() => ReadAsync(other));
    }

    private async Task<T> ReadAsync<T>(ISerializer<T> serializer)
    {
        await using var consumer = Client.CreateConsumer($"{Guid.NewGuid()}", serializer: serializer);
        consumer.Subscribe("patients");
        return (await consumer.ReadAsync(Limit).FirstAsync(Limit)).Value!;
    }

    private sealed record Patient(string Name, string Diagnosis);

    /// <summary>Encrypts each value by AES-GCM: a random nonce, a tag that shows changes, and the encrypted bytes.</summary>
    private sealed class EncryptingSerializer<T>(ISerializer<T> values, byte[] key) : ISerializer<T>
    {
        private const int NonceBytes = 12, TagBytes = 16, HeadBytes = NonceBytes + TagBytes;

        public void Serialize(T value, IBufferWriter<byte> output)
        {
            var plain = new ArrayBufferWriter<byte>();
            values.Serialize(value, plain);
            var bytes = output.GetSpan(HeadBytes + plain.WrittenCount)[..(HeadBytes + plain.WrittenCount)];
            RandomNumberGenerator.Fill(bytes[..NonceBytes]);
            using var aes = new AesGcm(key, TagBytes);
            aes.Encrypt(bytes[..NonceBytes], plain.WrittenSpan, bytes[HeadBytes..], bytes[NonceBytes..HeadBytes]);
            output.Advance(bytes.Length);
        }

        public T Deserialize(ReadOnlySpan<byte> bytes)
        {
            var plain = new byte[bytes.Length - HeadBytes];
            using var aes = new AesGcm(key, TagBytes);
            aes.Decrypt(bytes[..NonceBytes], bytes[HeadBytes..], bytes[NonceBytes..HeadBytes], plain);
            return values.Deserialize(plain);
        }
    }
}
