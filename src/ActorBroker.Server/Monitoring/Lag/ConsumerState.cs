using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Monitoring;

internal enum ConsumerKind
{
    Group,
    ShareGroup,

    /// <summary>The consumer group of one step of a streams application.</summary>
    StreamStep,
    Queue,
    Exchange,
    Sink,
}

/// <param name="Offset">The first record that the consumer has not finished.</param>
/// <param name="Pending">The unfinished records, if the broker counts them because later records may be finished already.</param>
internal readonly record struct Position(long Offset, long? Pending = null);

/// <summary>Anything that consumes topics and can fall behind, at one time.</summary>
/// <param name="Positions">The stored positions, or null if they could not be read.</param>
internal sealed record ConsumerState(ConsumerKind Kind, string Name, IReadOnlyDictionary<TopicPartition, Position>? Positions)
{
    /// <summary>Kafka's name for the state of a group. It is empty for other kinds.</summary>
    public string State { get; init; } = "";

    /// <summary>The members of a group or the consumers of a queue. It is null for other kinds, and if it is unknown.</summary>
    public int? Members { get; init; }

    /// <summary>The topics that are assigned to members. The group may have no position in them yet.</summary>
    public IReadOnlyCollection<string> AssignedTopics { get; init; } = [];

    /// <summary>Why a sink or an exchange does not advance, or null if it does.</summary>
    public string? Failure { get; init; }

    /// <summary>The queue with its statistics, which replace the lag of its position.</summary>
    public QueueInfo? Queue { get; init; }

    public bool IsGroup => Kind is ConsumerKind.Group or ConsumerKind.ShareGroup or ConsumerKind.StreamStep;

    public string Noun => Kind switch
    {
        ConsumerKind.ShareGroup => "share group",
        ConsumerKind.StreamStep => "stream step",
        _ => Kind.ToString().ToLowerInvariant(),
    };

    public IEnumerable<string> Topics => AssignedTopics.Union(Positions?.Keys.Select(partition => partition.Topic) ?? []);

    /// <summary>Groups stored positions into the queues, exchanges and sinks that own them.</summary>
    public static IEnumerable<ConsumerState> OfOwners(IEnumerable<DescribedPosition> positions) =>
        positions.GroupBy(position => (position.Kind, position.Owner), (owner, own) => new ConsumerState(
            KindOf(owner.Kind), owner.Owner,
            own.DistinctBy(each => (each.Topic, each.Partition))
                .ToDictionary(each => new TopicPartition(each.Topic, each.Partition), each => new Position(each.Offset.Value)))
        {
            Failure = own.Select(each => each.Problem).FirstOrDefault(problem => problem is not null),
        });

    private static ConsumerKind KindOf(OwnerKind kind) => kind switch
    {
        OwnerKind.Queue => ConsumerKind.Queue,
        OwnerKind.Exchange => ConsumerKind.Exchange,
        OwnerKind.Sink => ConsumerKind.Sink,
        _ => ConsumerKind.ShareGroup,
    };
}

/// <param name="Position">The stored position, or null if the consumer has none in this partition.</param>
/// <param name="LogEnd">The high watermark, or null if the leader did not respond.</param>
internal readonly record struct PartitionLag(TopicPartition Partition, long? Position, long? LogEnd, Lag Lag);

/// <param name="Partitions">All partitions of the topics that the consumer reads, ordered by topic and index.</param>
internal sealed record ConsumerLag(ConsumerState Consumer, List<PartitionLag> Partitions, Lag Total)
{
    /// <param name="topic">The topic, or null for all topics.</param>
    public Lag In(string? topic) => topic is null || Consumer.Queue is not null
        ? Total
        : Lag.Sum(Partitions.Where(each => each.Partition.Topic == topic).Select(each => each.Lag));

    /// <summary>Returns the same consumer for a reading in which its broker did not respond.</summary>
    public ConsumerLag AsUnknown() =>
        new(Consumer with { Members = null }, Partitions.ConvertAll(each => each with { Lag = Lag.Unknown }), Lag.Unknown);
}
