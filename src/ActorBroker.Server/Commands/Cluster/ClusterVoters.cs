using System.CommandLine;
using ActorBroker.Client.Admin;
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
        var cluster = new ClusterFlags();
        var status = new Option<bool>("--status") { Description = "Write the summary of Kafka's script", Hidden = true };
        var replication = new Option<bool>("--replication") { Description = "Write the table of Kafka's script", Hidden = true };
        var command = new Command("voters", "List the brokers that store the controller's journal, and whether their votes count")
        {
            status, replication,
        };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var (quorum, output) = (await new QuorumAdmin(client).DescribeAsync(cancellation), cluster.Output(parsed, io));
            if (parsed.GetValue(status))
                WriteStatus(output, (await new ClusterAdmin(client).DescribeAsync(cancellation)).ClusterId, quorum);
            else if (parsed.GetValue(replication)) WriteReplication(output, quorum.Journal);
            else Write(output, quorum);
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Add(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var id = new Argument<int?>("ID") { Description = "The id of a broker that serves", Arity = ArgumentArity.ZeroOrOne };
        var config =
            new Option<string?>("--config") { Description = "The broker's configuration file, instead of its id", HelpName = "FILE" };
        var command = new Command("add-voter", "Make a broker a voter; ends when it has the controller's journal") { id, config };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var broker = (parsed.GetValue(id), parsed.GetValue(config)) switch
            {
                ({ } given, null) => new BrokerId(given),
                (null, { } file) => OptionsOf(file).Id,
                _ => throw new UsageException("Give either the broker's id or --config"),
            };
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new QuorumAdmin(client).AddAsync(broker, cancellation);
            cluster.Output(parsed, io).Result(new { added = broker.Value }, $"Broker {broker} is a voter.");
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Remove(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var id = new Argument<int>("ID") { Description = "The voter's id" };
        var directory = new Option<string?>("--controller-directory-id", "-d")
        {
            Description = "Remove the voter only if it has this directory id",
            HelpName = "ID",
        };
        var command =
            new Command("remove-voter", "Remove a running or dead broker from the voters; it keeps its partitions") { id, directory };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (broker, disk) = (new BrokerId(parsed.GetValue(id)), TopicId.None);
            if (parsed.GetValue(directory) is { } text && !TopicId.TryParse(text, out disk))
                throw new UsageException($"{directory.Name}: '{text}' is no id of a directory; `cluster voters` shows them");
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new QuorumAdmin(client).RemoveAsync(broker, disk, cancellation);
            cluster.Output(parsed, io).Result(new { removed = broker.Value }, $"Broker {broker} is no voter any more.");
            return ExitCode.Ok;
        });
        return command;
    }

    /// <exception cref="UsageException">The file can't be read, or is no configuration of a broker.</exception>
    public static BrokerOptions OptionsOf(string file)
    {
        try
        {
            return BrokerOptions.Load(file);
        }
        catch (BrokerConfigException e)
        {
            throw new UsageException(e.Message);
        }
    }

    private static void Write(Output output, Quorum quorum)
    {
        var journal = quorum.Journal;
        var rows = journal.CurrentVoters.Select(voter => new
        {
            id = voter.Id.Value,
            address = quorum.AddressOf(voter.Id),
            directoryId = $"{voter.DirectoryId}",
            endOffset = voter.LogEndOffset.Value,
            lag = LagOf(journal, voter),
            state = quorum.NotCounting.Contains(voter.Id) ? "not-counting" : voter.Id == journal.LeaderId ? "controller" : "voting",
        }).ToList();
        if (output.IsJson) output.Json(rows);
        else output.Table(Columns, rows.Select(r => new object?[] { r.id, r.address, r.directoryId, r.endOffset, r.lag, r.state }));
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
