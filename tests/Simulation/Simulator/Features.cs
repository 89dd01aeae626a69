using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The optional parts of a run. The seed switches each part on or off by itself, so that all combinations occur.</summary>
/// <param name="Flushes">Brokers flush before they acknowledge, as by default.</param>
/// <param name="Members">The number of consumers that join and leave a group.</param>
/// <param name="Administrator">An administrator changes topics and configs, and reassigns partitions.</param>
/// <param name="Disks">The number of disks of each broker. With two, disks also fail, fill up and are replaced.</param>
/// <param name="Racks">Each broker has its own rack, and a consumer in the second rack reads from its follower (KIP-392).</param>
internal sealed record Features(bool Flushes, int Members, bool Administrator, int Disks, bool Racks)
{
    /// <summary>A topic with this many replicas leaves the choice to the brokers.</summary>
    private const short DefaultReplicas = 3;

    public static readonly Features None = new(Flushes: false, Members: 0, Administrator: false, Disks: 1, Racks: false);

    public GroupKind Group { get; init; }

    /// <summary>Tellers transfer money by transactions.</summary>
    public bool Transactions { get; init; }

    /// <summary>A share group reads the topic, and has a dead-letter topic.</summary>
    public bool Shares { get; init; }

    /// <summary>Producers also send to a topic whose records wait in the broker.</summary>
    public bool Delays { get; init; }

    /// <summary>Producers write and delete keys of a compacted topic, and the topic of the transactions is compacted too.</summary>
    public bool Compaction { get; init; }

    /// <summary>Producers also send to an exchange, which has two bound topics.</summary>
    public bool Exchanges { get; init; }

    /// <summary>AMQP clients publish with confirms, and consume from queues.</summary>
    public bool Amqp { get; init; }

    /// <summary>Sinks write files from a topic of their own, and from the topics with transactions and with delays.</summary>
    public bool Sinks { get; init; }

    /// <summary>Writers compete for the sequence numbers of keys, in a topic with a key index.</summary>
    public bool Conditions { get; init; }

    /// <summary>The controller moves replicas by itself, also away from a broker that is down for a few seconds.</summary>
    public bool Balancing { get; init; }

    /// <summary>An administrator removes and adds voters.</summary>
    public bool VoterChanges { get; init; }

    /// <summary>Each topic gets its own codec, flushes, timestamps and segment size, or the broker's.</summary>
    public bool TopicConfigs { get; init; }

    /// <summary>Disks lose, corrupt and roll back files without reporting an error, or hang.</summary>
    public bool LyingDisks { get; init; }

    /// <summary>The main topic commits records with one in-sync replica, and leaders are elected that may lack them.</summary>
    public UncleanElections UncleanElections { get; init; }

    /// <summary>One broker's clock is off by days, and producers also send to a topic with a finite retention. Not in runs with delays or
    /// AMQP, whose records would be due days after the end of the run.</summary>
    public bool WrongClock { get; init; }

    /// <summary>File systems follow the rules of Windows, and a backup tool keeps files open.</summary>
    public bool Windows { get; init; }

    /// <summary>The cluster mirrors the topics of a second cluster, and the mirror is promoted.</summary>
    public bool Mirror { get; init; }

    /// <summary>The <see cref="Mirror"/> is promoted by force, usually while its source is still being written to.</summary>
    public bool ForcedPromotion { get; init; }

    /// <summary>At the end, the source of the <see cref="Mirror"/> mirrors the promoted topics back, and is promoted in turn.</summary>
    public bool Failback { get; init; }

    /// <summary>Each broker has a schema registry, in which clients register and delete schemas.</summary>
    public bool Registry { get; init; }

    /// <summary>The cluster is backed up continuously, and a recovery point is restored in a new cluster.</summary>
    public bool Backups { get; init; }

    /// <summary>Disks know what they have flushed, which takes long with very many files.</summary>
    public bool PowerMayFail { get; init; } = true;

    public static Features Of(int seed)
    {
        return new(
            Flushes: Has(nameof(Flushes), percent: 75),
            Members: Has(nameof(Members), percent: 40) ? 2 + Draw(seed, "member count", 2) : 0,
            Administrator: Has(nameof(Administrator), percent: 40),
            Disks: Has(nameof(Disks), percent: 30) ? 2 : 1,
            Racks: Has(nameof(Racks), percent: 30))
        {
            Group = (GroupKind)Draw(seed, nameof(Group), 4),
            Transactions = Has(nameof(Transactions), percent: 40),
            Shares = Has(nameof(Shares), percent: 40),
            Delays = Has(nameof(Delays), percent: 30),
            Compaction = Has(nameof(Compaction), percent: 40),
            Exchanges = Has(nameof(Exchanges), percent: 40),
            Amqp = Has(nameof(Amqp), percent: 40),
            Sinks = Has(nameof(Sinks), percent: 35),
            Conditions = Has(nameof(Conditions), percent: 40),
            Balancing = Has(nameof(Balancing), percent: 35),
            VoterChanges = Has(nameof(VoterChanges), percent: 25),
            TopicConfigs = Has(nameof(TopicConfigs), percent: 50),
            Mirror = Has(nameof(Mirror), percent: 36),
            ForcedPromotion = Has(nameof(ForcedPromotion), percent: 30),
            Failback = Has(nameof(Failback), percent: 50),
            Registry = Has(nameof(Registry), percent: 30),
            Backups = Has(nameof(Backups), percent: 25),
            LyingDisks = Has(nameof(LyingDisks), percent: 75),
            UncleanElections = Has(nameof(UncleanElections), percent: 15)
                ? (UncleanElections)(1 + Draw(seed, "kind of unclean elections", 2))
                : UncleanElections.None,
            Windows = Has(nameof(Windows), percent: 20),
            WrongClock = Has(nameof(LyingDisks), percent: 75) && Has(nameof(WrongClock), percent: 40)
                && !Has(nameof(Delays), percent: 30) && !Has(nameof(Amqp), percent: 40),
        };

        bool Has(string feature, int percent) => Draw(seed, feature, 100) < percent;
    }

    /// <summary>Returns whether a search runs a seed. Nearly all failures involve disks, so a search keeps every seed with lying disks,
    /// half of the others that have failing disks, and a sixth of the rest. What a seed does is the same either way.</summary>
    public static bool IsAimedAt(int seed) => Of(seed) switch
    {
        { LyingDisks: true } => true,
        { Disks: > 1 } => Draw(seed, nameof(IsAimedAt), 2) == 0,
        _ => Draw(seed, nameof(IsAimedAt), 6) == 0,
    };

    /// <summary>A generator that is independent of the world's, for the faults of one feature.</summary>
    public static Random RandomOf(int seed, string feature) => new(Draw(seed, $"{feature} faults", int.MaxValue));

    /// <summary>Describes a topic that keeps its records whatever the clocks say.</summary>
    /// <param name="configs">The configs that the topic's clients need.</param>
    public CreateTopicsRequest.Topic NewTopic(string name, int partitions, short replicas, int seed, (string Key, string Value)[] configs)
    {
        configs = [.. configs, .. ConfigsOf(name, seed), ("retention.ms", "-1"), ("message.timestamp.after.max.ms", "9223372036854775807")];
        return new()
        {
            Name = name,
            NumPartitions = partitions,
            ReplicationFactor = replicas == DefaultReplicas ? (short)-1 : replicas,
            Configs = [.. configs.DistinctBy(each => each.Key).Select(each => new CreateTopicsRequest.Config(each.Key, each.Value))],
        };
    }

    /// <summary>The configs that a topic has in the run of a seed, besides those that its clients need.</summary>
    public IEnumerable<(string Key, string Value)> ConfigsOf(string topic, int seed)
    {
        if (!TopicConfigs) yield break;
        (string Key, string[] Values)[] choices =
        [
            ("compression.type", ["gzip", "snappy", "lz4", "zstd"]),
            ("flush.messages", ["1", "5"]), // Without write.caching, 5 must not turn the flushes off.
            ("message.timestamp.type", ["LogAppendTime"]),
            ("segment.bytes", ["2048", "16384"]),
        ];
        foreach (var (key, values) in choices)
            if (Draw(seed, $"{topic} {key}", 2 * values.Length) is var choice && choice < values.Length) yield return (key, values[choice]);
    }

    public override string ToString()
    {
        var all = ImmutableArray.CreateBuilder<string>();
        if (!Flushes) all.Add("write.caching=true");
        if (Members > 0) all.Add(Group switch
        {
            GroupKind.ClientsAssign => "members that assign partitions",
            GroupKind.Classic => "members",
            GroupKind.Consumer => "members with the consumer protocol",
            _ => "members with both protocols",
        });
        if (Transactions) all.Add("transactions");
        if (Shares) all.Add("a share group");
        if (Delays) all.Add("delays");
        if (Compaction) all.Add("compaction");
        if (Exchanges) all.Add("an exchange");
        if (Amqp) all.Add("AMQP");
        if (Sinks) all.Add("sinks");
        if (Conditions) all.Add("conditional appends");
        if (Mirror) all.Add(ForcedPromotion ? "a mirror with a forced promotion" : "a mirror");
        if (Mirror && Failback) all.Add("failback");
        if (Registry) all.Add("the schema registry");
        if (Backups) all.Add("a backup");
        if (TopicConfigs) all.Add("topic configs");
        if (Balancing) all.Add("balancing");
        if (VoterChanges) all.Add("voter changes");
        if (Disks > 1) all.Add("disks");
        if (LyingDisks) all.Add("lying disks");
        if (UncleanElections == UncleanElections.ByConfig) all.Add("unclean.leader.election.enable=true");
        if (UncleanElections == UncleanElections.ByOperator) all.Add("forced unclean elections");
        if (WrongClock) all.Add("a wrong clock");
        if (Windows) all.Add("Windows");
        if (Racks) all.Add("racks");
        if (Administrator) all.Add("administrator");
        return all.Count == 0 ? "" : $" ({string.Join(", ", all)})";
    }

    /// <summary>A number below <paramref name="limit"/> that depends only on seed and name. A new feature changes no others.</summary>
    private static int Draw(int seed, string name, int limit)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(FormattableString.Invariant($"{seed} {name}")));
        return (int)(BinaryPrimitives.ReadUInt32BigEndian(hash) % limit);
    }
}

/// <summary>Who asks for unclean elections.</summary>
internal enum UncleanElections
{
    None,

    /// <summary>The main topic has <c>unclean.leader.election.enable=true</c>.</summary>
    ByConfig,

    /// <summary>When the main topic has no leader, the operator forces an election in it, and sometimes in all topics.</summary>
    ByOperator,
}

/// <summary>The protocol of a group's members.</summary>
internal enum GroupKind
{
    /// <summary>The classic one, and a member assigns the partitions.</summary>
    ClientsAssign,

    /// <summary>The classic one, and the coordinator assigns the partitions.</summary>
    Classic,

    /// <summary>That of KIP-848.</summary>
    Consumer,

    /// <summary>Some members have the classic one, the others that of KIP-848.</summary>
    Mixed,
}
