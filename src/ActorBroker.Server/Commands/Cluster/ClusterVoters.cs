using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Configuration;
using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster voters</c>, <c>cluster add-voter</c> and <c>cluster remove-voter</c>, like kafka-metadata-quorum.</summary>
internal static class ClusterVoters
{
    private static readonly string[] Columns = ["ID", "ADDRESS", "DIRECTORY-ID", "END-OFFSET", "LAG", "STATE"];

    private static readonly string[] KafkasColumns =
        ["NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"];

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "voters",
            "List the brokers that store the controller journal, and whether each counts toward the quorum");
        var status = command.Switch("--status", "Print the summary in Kafka's format", hidden: true);
        var replication = command.Switch("--replication", "Print the replication table in Kafka's format", hidden: true);
        return command.Runs(async (client, output, cancellation) =>
        {
            var quorum = await new QuorumAdmin(client).DescribeAsync(cancellation);
            if (status.Value)
                WriteStatus(output, (await new ClusterAdmin(client).DescribeAsync(cancellation)).ClusterId, quorum);
            else if (replication.Value) WriteReplication(output, quorum.Journal);
            else Write(output, quorum);
        });
    }

    public static Command Add(CommandIo io)
    {
        var command = new ClusterVerb(io, "add-voter", "Add a broker as a voter and wait for it to catch up with the controller journal");
        var id = command.Argument<int?>("ID", "The ID of a running broker", arity: ArgumentArity.ZeroOrOne);
        var config = command.Flag<string?>("--config", "Read the broker ID from this configuration file", "FILE");
        return command.Runs(async (client, output, cancellation) =>
        {
            var broker = (id.Value, config.Value) switch
            {
                ({ } given, null) => new BrokerId(given),
                (null, { } file) => OptionsOf(file).Id,
                _ => throw new UsageException("Specify either a broker ID or --config"),
            };
            await new QuorumAdmin(client).AddAsync(broker, cancellation);
            output.Result(new { added = broker.Value }, $"Broker {broker} is now a voter.");
        });
    }

    public static Command Remove(CommandIo io)
    {
        var command = new ClusterVerb(io, "remove-voter",
            "Remove a broker from the voter set, whether or not it is running; its partitions are unaffected");
        var id = command.Argument<int>("ID", "The voter's ID");
        var directory = command.Flag<string?>("--controller-directory-id, -d", "Remove the voter only if its directory ID matches", "ID");
        return command.Runs(async (client, output, cancellation) =>
        {
            var broker = new BrokerId(id.Value);
            var disk = TopicId.None;
            if (directory.Value is { } text && !TopicId.TryParse(text, out disk))
                throw new UsageException($"{directory.Name}: invalid directory ID '{text}'. Run 'cluster voters' to list the IDs");
            await new QuorumAdmin(client).RemoveAsync(broker, disk, cancellation);
            output.Result(new { removed = broker.Value }, $"Broker {broker} is no longer a voter.");
        });
    }

    /// <exception cref="UsageException">The file can't be read, or is no configuration of a broker.</exception>
    public static BrokerOptions OptionsOf(string file)
    {
        try
        {
            return OptionsLoader.Load(file);
        }
        catch (BrokerConfigException e)
        {
            throw new UsageException(e.Message);
        }
    }

    private static void Write(Output output, Quorum quorum)
    {
        var journal = quorum.Journal;
        output.Objects(Columns, journal.CurrentVoters.Select(voter => new
        {
            id = voter.Id.Value,
            address = quorum.AddressOf(voter.Id),
            directoryId = $"{voter.DirectoryId}",
            endOffset = voter.LogEndOffset.Value,
            lag = LagOf(journal, voter),
            state = quorum.NotCounting.Contains(voter.Id) ? "not-counting" : voter.Id == journal.LeaderId ? "controller" : "voting",
        }));
    }

    private static void WriteReplication(Output output, DescribeQuorumResponse.Partition journal) => output.Rows(
        KafkasColumns,
        journal.CurrentVoters.OrderBy(voter => voter.Id != journal.LeaderId).Concat(journal.Observers).Select(r => new object?[]
        {
            r.Id.Value, $"{r.DirectoryId}", r.LogEndOffset.Value, LagOf(journal, r), r.LastFetchTimestamp, r.LastCaughtUpTimestamp,
            r.Id == journal.LeaderId ? "Leader" : journal.Observers.Contains(r) ? "Observer" : "Follower",
        }));

    private static void WriteStatus(Output output, string clusterId, Quorum quorum)
    {
        var journal = quorum.Journal;
        var times = journal.CurrentVoters.Select(voter => voter.LastCaughtUpTimestamp).ToList();
        (string Name, object Value)[] lines =
        [
            ("ClusterId", clusterId), ("LeaderId", journal.LeaderId), ("LeaderEpoch", journal.LeaderEpoch),
            ("HighWatermark", journal.HighWatermark),
            ("MaxFollowerLag", journal.CurrentVoters.Max(voter => LagOf(journal, voter))),
            ("MaxFollowerLagTimeMs", times.Min() < 0 ? -1 : times.Max() - times.Min()),
            ("CurrentVoters", ListOf(journal.CurrentVoters)), ("CurrentObservers", ListOf(journal.Observers)),
        ];
        foreach (var (name, value) in lines) output.Line($"{name + ":",-24}{value}");

        string ListOf(DescribeQuorumResponse.Replica[] replicas) => "[" + string.Join(", ", replicas.Select(r =>
            $"{{\"id\": {r.Id}, \"directoryId\": " + (r.DirectoryId.IsNone ? "null" : $"\"{r.DirectoryId}\"")
            + (quorum.AddressOf(r.Id) is { } address ? $", \"endpoints\": [\"CONTROLLER://{address}\"]}}" : "}"))) + "]";
    }

    private static long LagOf(DescribeQuorumResponse.Partition journal, DescribeQuorumResponse.Replica replica) =>
        Math.Max(0, journal.HighWatermark.Value - Math.Max(0, replica.LogEndOffset.Value));
}
