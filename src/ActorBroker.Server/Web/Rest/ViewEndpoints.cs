using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Server.Web.Rest;

internal sealed record BrokerView(int Id, string Host, int Port, bool IsController, bool IsFenced);

internal sealed record TopicView(string Name, PartitionView[] Partitions);

/// <param name="Leader">The leader, or null if the partition has none.</param>
/// <param name="LogStart">The log start offset. It is null without a leader, as is <paramref name="LogEnd"/>.</param>
internal sealed record PartitionView(int Id, int? Leader, int[] Replicas, int[] Isr, long? LogStart, long? LogEnd);

internal sealed record GroupView(string Name, string State, string[] Members, LagView[] Partitions);

/// <param name="LagSeconds">The age of the first record that the group has not read.</param>
internal sealed record LagView(string Topic, int Partition, long? Offset, long? LogEnd, long? Lag, double? LagSeconds, string? Member);

/// <summary>Brokers, topics and groups as JSON.</summary>
internal static class ViewEndpoints
{
    public static void MapViews(this IEndpointRouteBuilder api)
    {
        api.MapGet("/brokers", async (KafkaClient client, CancellationToken cancellation) =>
        {
            var cluster = await new ClusterAdmin(client).DescribeAsync(cancellation);
            return Results.Ok<BrokerView[]>([.. cluster.Brokers.OrderBy(b => b.BrokerId.Value)
                .Select(b => new BrokerView(b.BrokerId.Value, b.Host, b.Port, b.BrokerId == cluster.ControllerId, b.IsFenced))]);
        }).WithSummary("Lists all brokers").Produces<BrokerView[]>();
        api.MapGet("/topics", TopicsAsync).WithSummary("Lists all topic names").Produces<string[]>();
        api.MapGet("/topics/{topic}", async (string topic, KafkaClient client, CancellationToken cancellation) =>
            Results.Ok(await DescribeAsync(client, topic, cancellation))).WithSummary(
                "Lists a topic's partitions with their leader, replicas and offsets")
                .Produces<TopicView>();
        api.MapGet("/groups", async (KafkaClient client, CancellationToken cancellation) =>
                Results.Ok<string[]>([.. (await new GroupAdmin(client).ListAsync(cancellation)).Select(g => g.GroupId)]))
            .WithSummary("Lists all group names").Produces<string[]>();
        api.MapGet("/groups/{group}", async (string group, KafkaClient client, CancellationToken cancellation) =>
        {
            var described = await new GroupAdmin(client).DescribeAsync(group, cancellation);
            // The response has null for each figure that is unknown, so it needs no warnings.
            var lag = (await GroupLag.ReadAsync(client, [described], warn: _ => { }, cancellation))[0];
            if (GroupsDescribe.IsMissing(lag)) throw GroupsDescribe.NotFound(described);
            return Results.Ok(new GroupView(
                group, described.Group.GroupState, [.. described.Group.Members.Select(m => m.MemberId)],
                [.. lag.Partitions.Select(each => new LagView(
                    each.Lag.Partition.Topic, each.Lag.Partition.Partition, each.Lag.Position, each.Lag.LogEnd, each.Lag.Lag.Records,
                    each.Lag.Lag.Seconds, each.Member?.MemberId))]));
        }).WithSummary("Returns a group's members and lag").Produces<GroupView>();
    }

    public static async Task<IResult> TopicsAsync(KafkaClient client, CancellationToken cancellation) =>
        Results.Ok<string[]>([.. (await new TopicAdmin(client).AllAsync(cancellation)).Select(t => t.Name!).Order(StringComparer.Ordinal)]);

    private static async Task<TopicView> DescribeAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        var metadata = await new TopicAdmin(client).RequireAsync(topic, cancellation);
        var led = metadata.Partitions.Where(p => !p.LeaderId.IsNone).Select(p => new TopicPartition(topic, p.Index)).ToList();
        var starts = await OffsetQueries.ListAsync(client, led.ToDictionary(p => p, _ => OffsetQueries.Earliest), cancellation);
        var ends = await OffsetQueries.ListAsync(client, led.ToDictionary(p => p, _ => OffsetQueries.Latest), cancellation);
        return new(topic, [.. metadata.Partitions.Select(p => new PartitionView(
            p.Index, p.LeaderId.IsNone ? null : p.LeaderId.Value, [.. p.ReplicaNodes.Select(b => b.Value)],
            [.. p.IsrNodes.Select(b => b.Value)],
            Find(starts, p.Index), Find(ends, p.Index)))]);

        long? Find(Dictionary<TopicPartition, Offset> offsets, int partition) =>
            offsets.TryGetValue(new(topic, partition), out var offset) ? offset.Value : null;
    }
}
