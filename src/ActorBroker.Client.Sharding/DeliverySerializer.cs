using System.Collections.Concurrent;
using System.Runtime.Serialization;
using System.Text;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Delivery;
using Akka.Serialization;

namespace ActorBroker.Client.Sharding;

/// <summary>Serializes the deliveries to entities on other nodes, and their confirmations. The value of a delivery uses the serializer that
/// Akka.NET binds to its type.</summary>
/// <remarks>A manifest names the type argument of a delivery, which must be one that <see cref="TypesFor"/> has listed in this process.
/// Later versions may only add fields at the end.</remarks>
internal sealed class DeliverySerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string Confirmed = "confirmed";

    private static readonly ConcurrentDictionary<Type, Codec> ByType = new();
    private static readonly ConcurrentDictionary<string, Codec> ByManifest = new();

    public override int Identifier => 9250;

    /// <summary>Lists the messages of a topic whose values have this type, and returns them for the binding.</summary>
    public static Type[] TypesFor<T>() =>
        [Add(new ValueCodec<T>()), Add(new RecordCodec<T>()), typeof(ConsumerController.Confirmed)];

    public override string Manifest(object o) => o is ConsumerController.Confirmed ? Confirmed : ByType[o.GetType()].Manifest;

    public override byte[] ToBinary(object obj)
    {
        if (obj is ConsumerController.Confirmed) return [];
        using var wire = new WireWriter();
        ByType[obj.GetType()].Write(wire, obj, system);
        return wire.WrittenSpan.ToArray();
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (manifest == Confirmed) return ConsumerController.Confirmed.Instance;
        // Akka.Remote drops the message after a SerializationException, but closes the connection after any other exception.
        if (!ByManifest.TryGetValue(manifest, out var codec))
            throw new SerializationException($"WithTopicEntities has not been called for '{manifest}' on this node");
        try
        {
            var wire = new WireReader(bytes);
            return codec.Read(ref wire, system);
        }
        catch (Exception e) when (e is not SerializationException)
        {
            throw new SerializationException($"Failed to deserialize a delivery for '{manifest}': {e.Message}", e);
        }
    }

    private static Type Add(Codec codec)
    {
        ByManifest[codec.Manifest] = ByType[codec.Type] = codec;
        return codec.Type;
    }

    private static void WriteValue<T>(WireWriter wire, T? value, ExtendedActorSystem system)
    {
        wire.Boolean(value is not null);
        if (value is null) return;
        var serializer = system.Serialization.FindSerializerFor(value);
        // Akka's default serializer reads a Guid as a string and an enumeration as a number, unless they are in a typed array.
        var isWrapped = serializer is NewtonSoftJsonSerializer && value is ValueType;
        object written = isWrapped ? new[] { value } : value;
        wire.Boolean(isWrapped);
        wire.Int32(serializer.Identifier);
        wire.String(Serialization.ManifestFor(serializer, written), flexible: true);
        wire.Bytes(serializer.ToBinary(written), flexible: true);
    }

    private static T? ReadValue<T>(ref WireReader wire, ExtendedActorSystem system)
    {
        if (!wire.Boolean()) return default;
        var isWrapped = wire.Boolean();
        var serializer = wire.Int32();
        var manifest = wire.String(flexible: true);
        var read = system.Serialization.Deserialize(wire.Bytes(flexible: true), serializer, manifest);
        return isWrapped ? ((T[])read)[0] : (T)read;
    }

    private static void WriteOptional(WireWriter wire, byte[]? bytes)
    {
        if (bytes is null) wire.BytesLength(-1, flexible: true);
        else wire.Bytes(bytes, flexible: true);
    }

    private abstract class Codec(Type type, string manifest)
    {
        public Type Type => type;

        public string Manifest => manifest;

        public abstract void Write(WireWriter wire, object message, ExtendedActorSystem system);

        public abstract object Read(ref WireReader wire, ExtendedActorSystem system);
    }

    /// <remarks>The manifest has the name of the type without assemblies, so it is the same in each release of a program.</remarks>
    private abstract class Codec<T>() : Codec(typeof(ConsumerController.Delivery<T>), typeof(T).ToString())
    {
        public override void Write(WireWriter wire, object message, ExtendedActorSystem system)
        {
            var delivery = (ConsumerController.Delivery<T>)message;
            wire.String(Serialization.SerializedActorPath(delivery.ConfirmTo), flexible: true);
            wire.String(delivery.ProducerId, flexible: true);
            wire.Int64(delivery.SeqNr);
            WriteMessage(wire, delivery.Message, system);
        }

        public override object Read(ref WireReader wire, ExtendedActorSystem system)
        {
            var confirmTo = system.Provider.ResolveActorRef(wire.String(flexible: true));
            var partition = wire.String(flexible: true);
            var offset = wire.Int64();
            return new ConsumerController.Delivery<T>(ReadMessage(ref wire, system), confirmTo, partition, offset);
        }

        protected abstract void WriteMessage(WireWriter wire, T message, ExtendedActorSystem system);

        protected abstract T ReadMessage(ref WireReader wire, ExtendedActorSystem system);
    }

    private sealed class ValueCodec<T> : Codec<T>
    {
        protected override void WriteMessage(WireWriter wire, T message, ExtendedActorSystem system) => WriteValue(wire, message, system);

        protected override T ReadMessage(ref WireReader wire, ExtendedActorSystem system) => ReadValue<T>(ref wire, system)!;
    }

    private sealed class RecordCodec<T> : Codec<Record<T>>
    {
        protected override void WriteMessage(WireWriter wire, Record<T> message, ExtendedActorSystem system)
        {
            wire.String(message.Topic, flexible: true);
            WriteOptional(wire, message.Key?.Bytes.ToArray());
            WriteValue(wire, message.Value, system);
            wire.Int32(message.Partition!.Value);
            wire.Int64(message.Offset);
            wire.Boolean(message.Timestamp is not null);
            if (message.Timestamp is { } time) wire.Int64(time.ToUnixTimeMilliseconds());
            wire.Int32(message.Headers.Count);
            foreach (var header in message.Headers)
            {
                // A header key may exceed the length limit of Kafka's strings.
                wire.Bytes(Encoding.UTF8.GetBytes(header.Key), flexible: true);
                WriteOptional(wire, header.Value);
            }
        }

        protected override Record<T> ReadMessage(ref WireReader wire, ExtendedActorSystem system)
        {
            var headers = new List<RecordHeader>();
            var record = new Record<T>(wire.String(flexible: true), wire.Memory(flexible: true)?.ToArray(), ReadValue<T>(ref wire, system))
            {
                Partition = wire.Int32(),
                Offset = wire.Int64(),
                Timestamp = wire.Boolean() ? DateTimeOffset.FromUnixTimeMilliseconds(wire.Int64()) : null,
                Headers = headers,
            };
            for (var left = wire.Int32(); left > 0; left--)
                headers.Add(new(Encoding.UTF8.GetString(wire.Bytes(flexible: true)), wire.Memory(flexible: true)?.ToArray()));
            return record;
        }
    }
}
