using System.Diagnostics;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>External clients that work during all faults: idempotent producers with acks=all, and consumer groups.</summary>
internal sealed class Load : IAsyncDisposable
{
    private static readonly string[] _groups = ["librdkafka", "kafkajs", "actorbroker"];
    private readonly int _partitions;

    private Load(string bootstrap, string? gateways, string topic, int partitions, int perSecond)
    {
        _partitions = partitions;
        Producers =
        [
            HistoryClient.Produce(bootstrap, topic, partitions, "p1", ClientKind.Confluent, perSecond),
            HistoryClient.Produce(bootstrap, topic, partitions, "p2", ClientKind.Confluent, perSecond),
            HistoryClient.Produce(bootstrap, topic, partitions, "p3", ClientKind.KafkaJs, perSecond),
            HistoryClient.Produce(bootstrap, topic, partitions, "p4", ClientKind.ActorBroker, perSecond),
            .. gateways is null ? [] : new[] { HistoryClient.Produce(gateways, topic, partitions, "p5", ClientKind.AkkaRemote, perSecond) },
        ];
        var groups = new Dictionary<string, IReadOnlyList<HistoryClient>>
        {
            [_groups[0]] =
            [
                HistoryClient.Join(bootstrap, topic, _groups[0]), HistoryClient.Join(bootstrap, topic, _groups[0]),
            ],
            [_groups[1]] = [HistoryClient.Join(bootstrap, topic, _groups[1], ClientKind.KafkaJs)],
            [_groups[2]] =
            [
                HistoryClient.Join(bootstrap, topic, _groups[2], ClientKind.ActorBroker),
                HistoryClient.Join(bootstrap, topic, _groups[2], ClientKind.ActorBroker),
            ],
        };
        if (gateways is not null)
            groups["akka-remote"] =
                [.. Enumerable.Range(0, 2).Select(_ => HistoryClient.Join(gateways, topic, "akka-remote", ClientKind.AkkaRemote))];
        Groups = groups;
    }

    public IReadOnlyList<HistoryClient> Producers { get; }

    public IReadOnlyDictionary<string, IReadOnlyList<HistoryClient>> Groups { get; }

    public IEnumerable<HistoryClient> All => Producers.Concat(Groups.Values.SelectMany(members => members));

    /// <param name="perSecond">Records of each producer.</param>
    /// <param name="usesGateway">Programs with stock Akka.Remote take part.</param>
    public static Load Start(ChaosCluster cluster, string topic, int partitions, int perSecond, bool usesGateway = false) =>
        new(cluster.Bootstrap, usesGateway ? cluster.AkkaBootstrap : null, topic, partitions, perSecond);

    /// <summary>Waits until each partition has acknowledged a record of each producer that was sent after this call.</summary>
    /// <exception cref="TimeoutException">A partition acknowledges no records.</exception>
    public Task UntilWrittenAsync() => UntilWrittenAsync(since: Stopwatch.GetTimestamp());

    /// <param name="since">Only records that were sent later count. On the clock of <see cref="Stopwatch"/>.</param>
    /// <exception cref="TimeoutException">A partition acknowledges no records.</exception>
    public Task UntilWrittenAsync(long since) => UntilAsync(
        () => !Unwritten(since).Any(), () => $"No record is acknowledged: {string.Join(", ", Unwritten(since))}\n{Errors()}");

    /// <summary>Waits until the producers have all acknowledgements and the groups have read all acknowledged records, and closes the
    /// clients.</summary>
    /// <returns>Errors of clients that exited with an error code.</returns>
    public async Task<IReadOnlyList<string>> EndAsync()
    {
        var failed = new List<string>();
        await Task.WhenAll(Producers.Select(producer => EndAsync(producer, failed)));
        foreach (var (group, members) in Groups)
            await UntilAsync(
                () => !Unread(members).Any(),
                () => $"Group {group} has not consumed {string.Join(',', Unread(members).Take(10))}\n{Errors()}");
        await Task.WhenAll(Groups.Values.SelectMany(members => members).Select(member => EndAsync(member, failed)));
        return failed;
    }

    public string Errors() => string.Join('\n', All
        .Select(client => client.Errors + string.Join('\n', client.Events.Where(e => e.Event == "error").TakeLast(10))));

    public async ValueTask DisposeAsync()
    {
        foreach (var client in All) await client.DisposeAsync();
    }

    private static async Task EndAsync(HistoryClient client, List<string> failed)
    {
        try
        {
            await client.EndAsync();
        }
        catch (ProcessFailedException e)
        {
            lock (failed) failed.Add(e.Message);
        }
    }

    private IEnumerable<string> Unwritten(long since) =>
        from producer in Producers
        let acked = producer.AckedSentAt
        from partition in Enumerable.Range(0, _partitions)
        where acked.GetValueOrDefault(partition) <= since
        select $"by {producer.Name} to {partition}";

    private IEnumerable<string> Unread(IReadOnlyList<HistoryClient> members) =>
        Producers.SelectMany(p => p.Events).Where(e => e.Event == "acked").Select(e => e.Value!)
            .Except(members.SelectMany(m => m.Events).Where(e => e.Event == "record").Select(e => e.Value!));
}
