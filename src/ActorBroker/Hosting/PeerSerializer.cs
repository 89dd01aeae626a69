using System.Runtime.Serialization;
using ActorBroker.Appending;
using ActorBroker.Backups;
using ActorBroker.Controller;
using ActorBroker.Coordinators;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Exchanges;
using ActorBroker.Mirroring;
using ActorBroker.Positions;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Queues;
using ActorBroker.Transactions;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Hosting;

/// <summary>Serializes one family of messages between brokers. reference.conf binds the serializer to the family's interface, so a new
/// message only implements that interface.</summary>
/// <param name="identifier">Identifies the serializer between brokers, so it never changes.</param>
internal abstract class PeerSerializer<T>(ExtendedActorSystem system, int identifier, MessageCodec<T> codec)
    : SerializerWithStringManifest(system)
    where T : class
{
    public override int Identifier => identifier;

    public override string Manifest(object o) => codec.NameOf((T)o);

    public override byte[] ToBinary(object obj) => WireWriter.ToBytes(wire => codec.Write(wire, (T)obj));

    /// <exception cref="SerializationException">A newer broker has sent the message. Akka.Remote logs and drops it. After an exception of
    /// another type Akka.Remote would end the association, and lose all other messages from that broker too.</exception>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            var wire = new WireReader(bytes.AsSpan());
            return codec.Read(manifest, ref wire);
        }
        catch (WireException e)
        {
            throw new SerializationException(e.Message, e);
        }
    }
}

internal sealed class ControllerSerializer(ExtendedActorSystem system)
    : PeerSerializer<IControllerMessage>(system, 9202, ControllerMessages.Codec);

internal sealed class QuorumSerializer(ExtendedActorSystem system)
    : PeerSerializer<IQuorumMessage>(system, 9203, IQuorumMessage.Codec);

internal sealed class PositionSerializer(ExtendedActorSystem system)
    : PeerSerializer<IPositionMessage>(system, 9205, IPositionMessage.Codec);

internal sealed class TransactionSerializer(ExtendedActorSystem system)
    : PeerSerializer<ITransactionMessage>(system, 9206, ITransactionMessage.Codec);

internal sealed class AppendSerializer(ExtendedActorSystem system)
    : PeerSerializer<IAppendMessage>(system, 9207, IAppendMessage.Codec);

internal sealed class ConsumedSerializer(ExtendedActorSystem system)
    : PeerSerializer<IConsumedMessage>(system, 9209, IConsumedMessage.Codec);

internal sealed class ForwarderSerializer(ExtendedActorSystem system)
    : PeerSerializer<IForwarderMessage>(system, 9210, IForwarderMessage.Codec);

internal sealed class QueueSerializer(ExtendedActorSystem system)
    : PeerSerializer<IRemoteQueueMessage>(system, 9212, IRemoteQueueMessage.Codec);

internal sealed class MirrorSerializer(ExtendedActorSystem system)
    : PeerSerializer<IMirrorMessage>(system, 9213, IMirrorMessage.Codec);

internal sealed class BackupSerializer(ExtendedActorSystem system)
    : PeerSerializer<IBackupMessage>(system, 9214, IBackupMessage.Codec);
