using System.CommandLine;
using System.Net.Sockets;
using System.Security.Cryptography;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster recover</c> makes a cluster from one voter's disk; see <see cref="JournalRecovery"/>. It needs no running
/// broker.</summary>
internal static class ClusterRecover
{
    private const int NamedPartitions = 20;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    public static Command Create(CommandIo io)
    {
        var command = new Verb("recover",
            "Rebuild the cluster from a surviving disk after a majority of voters have been permanently lost");
        var data = command.Flag<string?>(
            "--data, -d", "Comma-separated data directories (log.dirs) of the surviving voter, which must be stopped", "DIR");
        var intact = command.Flag<int[]>(
            "--intact",
            "Another voter whose partition data is intact; may be repeated. Data on all other voters is treated as lost",
            "ID");
        var execute = command.Switch("--execute", "Perform the recovery; by default, only show what may be lost");
        return command.Runs(async cancellation =>
        {
            var directories = data.Value?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                ?? throw new UsageException($"Specify the voter's data directories with {data.Name}");
            var others = Array.ConvertAll(intact.Value, id => new BrokerId(id));
            using var journal = OfflineJournal.Open(PhysicalFileSystem.Instance, directories, others, TimeProvider.System);
            var voters = journal.Voter.Voters!.Disks.Keys.ToList();
            if (others.Except(voters).ToList() is [var stranger, ..])
                throw new UsageException($"{intact.Name}: broker {stranger} is not a voter; the voters are {string.Join(", ", voters)}");
            var output = new Output(io, json: false);
            foreach (var line in Report(journal, voters)) output.Line(line);
            if (await RunningAsync(journal, cancellation) is { Count: > 0 } running)
            {
                io.Fail(
                    $"Nothing was changed, because these brokers are still running: {string.Join(", ", running)}. Recovery is unnecessary "
                    + "if a majority of voters still have their disks. Otherwise, stop all brokers first.");
                return ExitCode.Failed;
            }
            if (!execute.Value)
            {
                output.Line($"Nothing was changed. To recover, back up the data directories and rerun with {execute.Name}.");
                return ExitCode.Ok;
            }
            journal.Recover((uint)RandomNumberGenerator.GetInt32(int.MaxValue));
            output.Line($"Recovered: broker {journal.Broker} is now the only voter. Start it first, then start the other brokers. Those "
                + "listed in its controller.quorum.voters will become voters again.");
            return ExitCode.Ok;
        });
    }

    private static IEnumerable<string> Report(OfflineJournal journal, List<BrokerId> voters)
    {
        var recovery = journal.Recovery;
        var tail = journal.Voter.Tail;
        var image = recovery.Image;
        yield return $"Cluster: {image.ClusterId}  Recovering from broker: {journal.Broker}  Voters: {string.Join(',', voters)}";
        yield return $"Journal: epoch {tail.LastEpoch}, end offset {tail.End}. If several disks survived, use the one with the highest "
            + "epoch, breaking ties by offset.";
        if ((journal.Voter.Damage?.ToString() ?? journal.Voter.Forgotten) is { } damage)
            yield return $"This journal is damaged: {damage}. The recovery discards all changes from offset {recovery.IntactEnd} on.";
        yield return $"Topics: {image.Topics.Count}  Partitions: {image.Topics.Values.Sum(t => t.Partitions.Length)}  Brokers treated as "
            + $"lost: {(recovery.Lost.IsEmpty ? "none" : string.Join(',', recovery.Lost))}";
        yield return "You may lose topic, config, ACL and user changes that never reached this voter, as well as records that the "
            + "surviving replicas had not yet copied.";
        yield return $"Partitions that will lose their latest records (no surviving replica was in sync): {Named(recovery.Behind)}";
        yield return $"Partitions that will lose all records (no surviving replica): {Named(recovery.Gone)}";
    }

    private static string Named(IReadOnlyList<TopicPartition> partitions) => partitions.Count == 0 ? "none"
        : $"{partitions.Count} "
            + $"({string.Join(", ", partitions.Take(NamedPartitions))}{(partitions.Count > NamedPartitions ? ", ..." : "")})";

    /// <summary>Returns the other brokers that accept a connection at any of their addresses. A broker that is not a voter must not run
    /// either, because its metadata may be newer than that of this disk.</summary>
    private static async Task<List<BrokerId>> RunningAsync(OfflineJournal journal, CancellationToken cancellation)
    {
        var image = journal.Recovery.Image;
        var addresses = journal.Voter.Voters!.Addresses(image.Voters.Voters).Where(voter => voter.IsKnown)
            .Concat(image.Brokers.Values.SelectMany(b => b.Endpoints.Select(e => new VoterAddress(b.Id, e.Host, e.Port))))
            // A listener on all interfaces has no host to connect to, unless it is advertised.
            .Where(address => address.Id != journal.Broker && address.Host.Length > 0).ToList();
        var accepted = await Task.WhenAll(addresses.Select(address => AcceptsAsync(address, cancellation)));
        return [.. addresses.Where((_, i) => accepted[i]).Select(address => address.Id).Distinct().Order()];
    }

    private static async Task<bool> AcceptsAsync(VoterAddress address, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ProbeTimeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(address.Host, address.Port, limit.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return false; // A broker that refuses the connection, or does not answer in time, counts as stopped.
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return false; // The advertised address is invalid, or this machine does not support its address family.
        }
    }
}
