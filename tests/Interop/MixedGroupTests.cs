using ActorBroker.Tests.Interop.Chaos;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;
using ActorBroker.Tests.Support.Checker;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Interop;

/// <summary>One group with members of all client libraries, some with the classic protocol and some with that of KIP-848.</summary>
[Collection(Alone.Name)]
public sealed class MixedGroupTests(ITestOutputHelper output)
{
    private const string Topic = "work";
    private const string Group = "workers";
    private const int Partitions = 24;
    private const int MaxMembers = 20;
    private const string Platformatic = "platformatic";
    private const string KafkaJs = "kafkajs";
    private static readonly TimeSpan _healing = TimeSpan.FromSeconds(90);

    /// <summary>The first member is also the last one. It has the protocol of KIP-848, so the others need no common assignor.</summary>
    private static readonly (string Client, string? Assignor)[] _kinds =
    [
        (DotNetMember.Client, "consumer"), (DotNetMember.Client, "range"), (KafkaJs, null), (Platformatic, "consumer"),
        ("kafka-python", null), (DotNetMember.Client, "cooperative-sticky"), ("confluent-kafka", null), (Platformatic, null),
    ];

    private readonly List<GroupMember> _members = [];

    [SkippableFact]
    public async Task A_group_grows_and_shrinks_and_loses_its_coordinator_but_reads_each_record_in_order()
    {
        using var folder = new TempFolder();
        await using var cluster = await ChaosCluster.StartAsync(folder,
            "group.consumer.assignment.interval.ms=200",
            "group.consumer.min.heartbeat.interval.ms=100", "group.consumer.heartbeat.interval.ms=500");
        await HistoryClient.CreateTopicAsync(cluster.Bootstrap, Topic, Partitions);
        await cluster.HealAsync(_healing);
        await using var producer = HistoryClient.Produce(cluster.Bootstrap, Topic, Partitions, "p", perSecond: 200);
        try
        {
            await RunAsync(cluster, producer);
        }
        catch // The logs show the cause, whatever it is.
        {
            foreach (var node in cluster.Nodes) output.WriteLine($"--- broker {node.Id}\n{node.Process.AllLogs}");
            foreach (var member in _members) output.WriteLine($"--- {member.Name}\n{member.Errors}");
            throw;
        }
        finally
        {
            await Task.WhenAll(_members.Select(member => member.DisposeAsync().AsTask()));
        }
    }

    private async Task RunAsync(ChaosCluster cluster, HistoryClient producer)
    {
        Join(cluster, 0);
        await SharedAsync("1 member");
        for (var i = 1; i < MaxMembers; i++) Join(cluster, i);
        await SharedAsync($"{MaxMembers} members");

        // @platformatic/kafka may never look for another coordinator, as seen with version 1.35. kafkajs may hang when it leaves a
        // group while it notices that a broker is gone.
        await LeaveAsync(member => member.Name.Split(' ')[0] is Platformatic or KafkaJs);
        var coordinator = cluster[await cluster.LeaderAsync("__consumer_offsets")].Process;
        await coordinator.KillAsync();
        await EachReadsAsync(50);
        await LeaveAsync(member => _members.IndexOf(member) >= MaxMembers / 2);
        await SharedAsync("some members, with another coordinator");
        await coordinator.StartAgainAsync();
        var end = await cluster.HealAsync(_healing);
        await LeaveAsync(member => member != _members[0]);
        await SharedAsync("1 member");

        await producer.EndAsync();
        var acknowledged = producer.Events.Where(each => each.Event == "acked").Select(each => each.Value!).ToHashSet();
        await UntilAsync(
            () => _members.Sum(member => member.RecordCount) >= acknowledged.Count && !Unread(acknowledged).Any(),
            () => $"No member has read {string.Join(',', Unread(acknowledged).Take(10))}");
        await LeaveAsync(_ => true);
        foreach (var node in cluster.Nodes) Assert.Equal(0, await node.Process.StopAsync());
        Check(History.Empty with
        {
            Produced = [.. RecordedHistory.Attempts(Topic, producer.Events)],
            Consumed =
            [
                .. _members.SelectMany(member => member.Events).Where(each => each.Record is not null).OrderBy(each => each.At)
                    .Select(
                        each => new ConsumedRecord(Group, new(Topic, each.Record!.Partition), new(each.Record.Offset), each.Record.Value)),
            ],
            Logs = [.. RecordedHistory.Logs(Topic, end, cluster)],
            Complete = [new(Group, Topic)],
        });
    }

    private void Check(History history)
    {
        output.WriteLine($"{history.Produced.Length} sent, {history.Consumed.Length} read");
        Assert.Empty(HistoryChecker.Check(history));
        GroupReading.AssertOneReaderBetweenRebalances(_members);
    }

    private void Join(ChaosCluster cluster, int number)
    {
        var (client, assignor) = _kinds[number % _kinds.Length];
        _members.Add(GroupMember.Join(client, assignor, cluster.Bootstrap, Topic, Group));
    }

    private async Task LeaveAsync(Func<GroupMember, bool> leaves)
    {
        await Task.WhenAll(_members.Where(member => !member.HasEnded && leaves(member)).Select(member => member.LeaveAsync()));
        output.WriteLine($"{TimeProvider.System.GetLocalNow():HH:mm:ss.f} {_members.Count(member => !member.HasEnded)} members are left");
    }

    /// <summary>Waits until each member has read and committed so many further records.</summary>
    private async Task EachReadsAsync(int count)
    {
        var before = _members.Where(member => !member.HasEnded).Select(member => (Member: member, Count: member.RecordCount)).ToList();
        await UntilAsync(
            () => before.All(each => each.Member.RecordCount >= each.Count + count),
            () =>
                $"Records since then: "
                + $"{string.Join(", ", before.Select(each => $"{each.Member.Name} {each.Member.RecordCount - each.Count}"))}");
        output.WriteLine($"{TimeProvider.System.GetLocalNow():HH:mm:ss.f} all have read {count} records");
    }

    /// <summary>Waits until each member has partitions, and each partition has one member.</summary>
    private async Task SharedAsync(string state)
    {
        var members = _members.Where(member => !member.HasEnded).ToList();
        await UntilAsync(
            () =>
            {
                Assert.DoesNotContain(members, member => member.HasEnded);
                return members.All(member => member.Assigned.Count > 0)
                    && members.SelectMany(member => member.Assigned).Order().SequenceEqual(Enumerable.Range(0, Partitions));
            },
            () => $"{state}: {string.Join(" | ", members.Select(member => $"{member.Name} {string.Join(',', member.Assigned)}"))}");
        output.WriteLine($"{TimeProvider.System.GetLocalNow():HH:mm:ss.f} {state}");
    }

    private IEnumerable<string> Unread(HashSet<string> acknowledged) =>
        acknowledged.Except(_members.SelectMany(member => member.Records).Select(record => record.Value!));
}
