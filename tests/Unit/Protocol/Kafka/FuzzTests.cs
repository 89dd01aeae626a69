using System.Buffers.Binary;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Protocol.Kafka;

/// <summary>
/// Random and damaged bytes for the request header and each decoder: they cause only a <see cref="WireException"/>, and
/// allocations proportional to the input. 50,000 cases; a million with ACTORBROKER_LONG_TESTS=1.
/// </summary>
[Trait("Category", "Property")]
public class FuzzTests
{
    private static int Cases() => CaseCounts.FuzzCases(50_000, 1_000_000);

    [Fact]
    public void Random_bytes_after_any_header_are_read_or_refused()
    {
        var random = new Random(1);
        for (int i = 0, cases = Cases(); i < cases; i++)
        {
            var codec = Codecs.All[random.Next(Codecs.All.Length)];
            var body = new byte[random.Next(200)];
            random.NextBytes(body);
            if (random.Next(2) == 0) MakeSmall(body);
            ReadOrRefuse(codec, (short)random.Next(codec.Min, codec.Max + 1), body, i);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Damaged_messages_are_read_or_refused()
    {
        var messages = new RandomMessages(seed: 2);
        for (int i = 0, cases = Cases(); i < cases;)
        {
            var codec = Codecs.All[messages.Random.Next(Codecs.All.Length)];
            var version = (short)messages.Random.Next(codec.Min, codec.Max + 1);
            var bytes = codec.Write(messages.Next(codec, version), version);
            for (var damage = 0; damage < 20; damage++, i++) ReadOrRefuse(codec, version, Damaged(bytes, messages.Random), i);
        }
    }

    [Fact]
    public void Random_frames_are_read_or_refused()
    {
        var random = new Random(3);
        for (int i = 0, cases = Cases(); i < cases; i++)
        {
            var frame = new byte[random.Next(100)];
            random.NextBytes(frame);
            if (frame.Length > 3 && random.Next(4) != 0)
            {
                BinaryPrimitives.WriteInt16BigEndian(frame, (short)random.Next(80));
                BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(2), (short)random.Next(20));
            }

            ReadOrRefuse(frame, i);
        }
    }

    [Fact]
    public void ProduceRequestReader_refuses_the_same_requests_as_the_codec()
    {
        var codec = Codecs.All.Single(codec => codec.Message == typeof(ProduceRequest));
        var messages = new RandomMessages(seed: 4);
        for (int i = 0, cases = Cases() / 5; i < cases; i++)
        {
            var version = (short)messages.Random.Next(codec.Min, codec.Max + 1);
            var bytes = Damaged(codec.Write(messages.Next(codec, version), version), messages.Random);
            Assert.Equal(
                IsRead(() => codec.Read(bytes, version)),
                IsRead(() => new ProduceRequestReader(new WireReader(bytes.AsSpan()), version).CountPartitions(out _)));
        }
    }

    private static bool IsRead(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (WireException)
        {
            return false;
        }
    }

    private static void ReadOrRefuse(Codec codec, short version, byte[] body, int number)
    {
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            codec.Read(body, version);
        }
        catch (WireException)
        {
        }
        catch (Exception e)
        {
            Assert.Fail($"Case {number}, {codec} v{version}, {Convert.ToHexString(body)}: {e}");
        }

        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        Assert.True(
            allocated < 100_000 + (200 * body.Length),
            $"Case {number}, {codec} v{version}: {allocated} bytes allocated for {body.Length}");
    }

    private static void ReadOrRefuse(byte[] frame, int number)
    {
        try
        {
            var wire = new WireReader(frame.AsMemory());
            var header = RequestHeader.Read(ref wire);
            if (!ApiVersionTable.Serves(header.Key, header.Version)) return;
            var key = header.Key;
            Codecs.All.Single(codec => codec.Key == key && codec.Direction == "request")
                .Read(frame[wire.Position..], header.Version);
        }
        catch (WireException)
        {
        }
        catch (Exception e)
        {
            Assert.Fail($"Case {number}, {Convert.ToHexString(frame)}: {e}");
        }
    }

    /// <summary>Most numbers are small, so that more of them are valid lengths.</summary>
    private static void MakeSmall(byte[] bytes)
    {
        for (var i = 0; i < bytes.Length; i++) bytes[i] &= 0x03;
    }

    private static byte[] Damaged(byte[] bytes, Random random)
    {
        var damaged = bytes.ToArray();
        for (var times = random.Next(1, 4); times > 0 && damaged.Length > 0; times--)
        {
            var at = random.Next(damaged.Length);
            switch (random.Next(5))
            {
                case 0:
                    damaged[at] ^= (byte)(1 << random.Next(8));
                    break;
                case 1:
                    damaged[at] = (byte)random.Next(256);
                    break;
                case 2:
                    damaged = damaged[..at];
                    break;
                case 3:
                    damaged = [.. damaged[..at], .. damaged[random.Next(damaged.Length)..]];
                    break;
                default:
                    Span<byte> length = damaged.AsSpan(at, Math.Min(4, damaged.Length - at));
                    length.Fill(0xff);
                    if (random.Next(2) == 0) length[0] = 0x7f;
                    break;
            }
        }

        return damaged;
    }
}
