using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Clients;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>The topics of the source, all of which are mirrored.</summary>
internal static class MirroredTopics
{
    /// <summary>Has idempotent producers and a consumer group. Its oldest records are deleted, and its last partition is added during the
    /// run.</summary>
    public const string Events = "mirrored-events";

    /// <summary>Has transactional producers.</summary>
    public const string Bank = "mirrored-bank";

    /// <summary>A compacted topic with tombstones.</summary>
    public const string Table = "mirrored-table";

    public const string Pattern = "mirrored-.*";

    public static readonly string[] Names = [Events, Bank, Table];
    public static readonly TopicPartition[] OfEvents = [new(Events, 0), new(Events, 1)];
    public static readonly TopicPartition[] OfBank = [.. Enumerable.Range(0, Teller.Accounts).Select(i => new TopicPartition(Bank, i))];
    public static readonly TopicPartition OfTable = new(Table, 0);
    public static readonly TopicPartition[] Partitions = [.. OfEvents, .. OfBank, OfTable];

    /// <summary>After a forced promotion, the source's batches are needed to tell which transactions were open.</summary>
    public static bool IsBankCompacted(Features features) => features is { Compaction: true, ForcedPromotion: false };
}
