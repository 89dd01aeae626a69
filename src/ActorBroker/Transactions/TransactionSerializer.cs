using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Core.Transactions;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Serialization;
using Akka.Actor;
using static ActorBroker.Transactions.TransactionMessages;

namespace ActorBroker.Transactions;

/// <summary>Serializes <see cref="TransactionMessages"/>.</summary>
internal sealed class TransactionSerializer(ExtendedActorSystem system) : MessageSerializer(system, 9206, Codecs)
{
    private static readonly MessageCodec[] Codecs =
    [
        new MessageCodec<VerifyPartition>(
            "verify",
            static (wire, m) =>
            {
                wire.Text(m.TransactionalId);
                Write(wire, m.Producer);
                wire.Partition(m.Partition);
                wire.Boolean(m.Adds);
            },
            static (ref wire) => new(wire.Text(), ReadProducer(ref wire), wire.Partition(), wire.Boolean())),
        new MessageCodec<PartitionVerified>("verified", static (wire, m) => wire.ErrorCode(m.Error), static (ref wire) => new(wire.ErrorCode())),
        new MessageCodec<WriteMarkers>(
            "write-markers",
            static (wire, m) =>
            {
                Write(wire, m.Request);
                Write(wire, m.Producer);
                wire.Boolean(m.Commits);
                wire.Items(m.Partitions, static (w, marked) =>
                {
                    w.Partition(marked.Partition);
                    w.Epoch(marked.LeaderEpoch);
                });
            },
            static (ref wire) => new(
                ReadRequest(ref wire), ReadProducer(ref wire), wire.Boolean(),
                wire.Items(static (ref w) => new MarkedPartition(w.Partition(), w.Epoch())))),
        new MessageCodec<MarkersWritten>(
            "markers-written",
            static (wire, m) =>
            {
                Write(wire, m.Request);
                wire.Items(m.Partitions, static (w, partition) => w.Partition(partition));
                wire.Boolean(m.HasRefused);
            },
            static (ref wire) => new(ReadRequest(ref wire), wire.Items(static (ref w) => w.Partition()), wire.Boolean())),
    ];

    internal static void Write(WireWriter wire, ProducerIdentity producer)
    {
        wire.Int64(producer.Id);
        wire.Int16(producer.Epoch);
    }

    internal static ProducerIdentity ReadProducer(ref WireReader wire) => new(wire.Int64(), wire.Int16());

    private static void Write(WireWriter wire, MarkerRequest request)
    {
        wire.Text(request.TransactionalId);
        wire.Epoch(request.CoordinatorEpoch);
        wire.Int32(request.Attempt);
    }

    private static MarkerRequest ReadRequest(ref WireReader wire) => new(wire.Text(), wire.Epoch(), wire.Int32());
}
