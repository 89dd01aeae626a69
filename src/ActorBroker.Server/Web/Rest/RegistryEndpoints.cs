using ActorBroker.Client.Connections;
using ActorBroker.Server.Registry;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Server.Web.Rest;

/// <summary>Brokers and topics at the paths that they had in ZooKeeper, for scripts and people who know these.</summary>
internal static class RegistryEndpoints
{
    public static void MapRegistry(this IEndpointRouteBuilder app)
    {
        var brokers = app.MapGroup("/brokers");
        brokers.MapGet("/ids", async (KafkaClient client, CancellationToken cancellation) =>
            Results.Ok(await new ClusterRegistry(client).BrokerIdsAsync(cancellation)));
        brokers.MapGet("/ids/{id:int}", async (int id, KafkaClient client, CancellationToken cancellation) =>
            await new ClusterRegistry(client).BrokerAsync(id, cancellation) is { } broker
                ? Results.Ok(broker)
                : Problems.Of(StatusCodes.Status404NotFound, $"Broker {id} is not running"));
        brokers.MapGet("/topics", ViewEndpoints.TopicsAsync);
        brokers.MapGet("/topics/{topic}", async (string topic, KafkaClient client, CancellationToken cancellation) =>
            Results.Ok(await new ClusterRegistry(client).RequireTopicAsync(topic, cancellation)));
        brokers.MapGet("/topics/{topic}/partitions/{id:int}", PartitionAsync);
        brokers.MapGet("/topics/{topic}/partitions/{id:int}/state", PartitionAsync);
    }

    private static async Task<IResult> PartitionAsync(string topic, int id, KafkaClient client, CancellationToken cancellation) =>
        await new ClusterRegistry(client).PartitionAsync(topic, id, cancellation) is { } partition
            ? Results.Ok(partition)
            : Problems.Of(StatusCodes.Status404NotFound, $"Topic '{topic}' has no partition {id}");
}
