using ActorBroker.Journal.Files;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Combines the events of the clients, the observations and the logs of all replicas into a history for the checker.</summary>
internal static class RecordedHistory
{
    public static History Of(
        string topic, Load load, Observer observer, IReadOnlyList<PartitionView> end, ChaosCluster stopped)
    {
        var seen = load.Groups
            .Select(group => (Group: group.Key, Events: group.Value.SelectMany(m => m.Events).OrderBy(e => e.At).ToList())).ToList();
        return new(
            [.. load.Producers.SelectMany(producer => Attempts(topic, producer.Events))],
            [
                .. seen.SelectMany(of => of.Events.Where(e => e.Event == "record")
                    .Select(e => new ConsumedRecord(of.Group, new(topic, e.Partition), new(e.Offset), e.Value))),
            ],
            [
                .. seen.SelectMany(of => of.Events.Where(e => e.Event is "committed" or "fetched")
                    .Select(e => new OffsetEvent(of.Group, new(topic, e.Partition), new(e.Offset), e.Started, e.At))),
            ],
            [.. Logs(topic, end, stopped)],
            [.. end.Select(p => new InSyncReplicas(new(p.Topic, p.Partition), [.. p.Replicas], [.. p.Isr]))])
        {
            Leaders = [.. observer.Leaders],
            Ends = [.. observer.Ends],
        };
    }

    /// <summary>The logs of all replicas.</summary>
    public static IEnumerable<ReplicaLog> Logs(string topic, IReadOnlyList<PartitionView> end, ChaosCluster stopped) =>
        end.Where(p => p.Topic == topic).SelectMany(p => p.Replicas.Select(id => DataDirectory.Read(
            PhysicalFileSystem.Instance, stopped[id.Value].Data, id, new(topic, p.Partition))));

    /// <summary>What a producer sent, in this order.</summary>
    public static IEnumerable<ProduceAttempt> Attempts(string topic, IReadOnlyList<ClientEvent> events)
    {
        var acknowledged = events.Where(e => e.Event == "acked").ToDictionary(e => e.Value!);
        foreach (var sent in events.Where(e => e.Event == "sent"))
            yield return new(sent.Key!, sent.Value!, IsIdempotent: true,
                acknowledged.TryGetValue(sent.Value!, out var ack) ? new(new(topic, ack.Partition), new(ack.Offset)) : null);
    }
}
