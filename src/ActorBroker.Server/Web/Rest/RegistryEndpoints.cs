using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Server.Web.Rest;

internal sealed record RegisteredBroker(string Host, int Port, string[] Endpoints);

/// <param name="Partitions">The replicas of each partition.</param>
internal sealed record RegisteredTopic(Dictionary<string, int[]> Partitions);

internal sealed record RegisteredPartition(int Leader, int LeaderEpoch, int[] Isr);

/// <summary>Brokers and topics at the paths that they had in ZooKeeper, for scripts and people who know these.</summary>
internal static class RegistryEndpoints
{
    public static void MapRegistry(this IEndpointRouteBuilder app)
    {
        var brokers = app.MapGroup("/brokers");
        brokers.MapGet("/ids", async (KafkaClient client, CancellationToken cancellation) =>
            Results.Ok<int[]>([.. (await AliveAsync(client, cancellation)).Select(b => b.BrokerId.Value).Order()]));
        brokers.MapGet("/ids/{id:int}", async (int id, KafkaClient client, CancellationToken cancellation) =>
            Array.Find(await AliveAsync(client, cancellation), b => b.BrokerId.Value == id) is { Host: { } host } broker
                ? Results.Ok(new RegisteredBroker(
                    host, broker.Port, [$"PLAINTEXT://{host}:{broker.Port}"]))
                : Problems.Of(StatusCodes.Status404NotFound, $"Broker {id} does not run"));
        brokers.MapGet("/topics", ViewEndpoints.TopicsAsync);
        brokers.MapGet("/topics/{topic}", async (string topic, KafkaClient client, CancellationToken cancellation) =>
            Results.Ok(new RegisteredTopic((await new TopicAdmin(client).RequireAsync(topic, cancellation)).Partitions.ToDictionary(
                p => $"{p.Index}", p => p.ReplicaNodes.Select(b => b.Value).ToArray()))));
        brokers.MapGet("/topics/{topic}/partitions/{id:int}", PartitionAsync);
        brokers.MapGet("/topics/{topic}/partitions/{id:int}/state", PartitionAsync);
    }

    private static async Task<IResult> PartitionAsync(string topic, int id, KafkaClient client, CancellationToken cancellation) =>
        (await new TopicAdmin(client).ListAsync([topic], cancellation)).Partition(new(topic, id)) is { } partition
            ? Results.Ok(new RegisteredPartition(
                partition.LeaderId.Value, partition.LeaderEpoch.Value, [.. partition.IsrNodes.Select(b => b.Value)]))
            : Problems.Of(StatusCodes.Status404NotFound, $"There is no partition {id} of {topic}");

    private static async Task<Protocol.Kafka.DescribeClusterResponse.Broker[]> AliveAsync(
        KafkaClient client, CancellationToken cancellation) =>
        Array.FindAll((await new ClusterAdmin(client).DescribeAsync(cancellation)).Brokers, b => !b.IsFenced);
}
