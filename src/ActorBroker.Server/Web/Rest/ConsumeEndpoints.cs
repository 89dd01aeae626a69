using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Server.Web.Rest;

/// <param name="Next">The parameter <c>from</c> of the next request, without a group.</param>
internal sealed record RecordPage(RecordJson[] Records, string? Next);

/// <summary>Reads records over HTTP, from a position or as a member of a group.</summary>
internal static class ConsumeEndpoints
{
    private const int MaxRecords = 10_000;

    /// <summary>The bytes that a reader fetches in advance. There may be a thousand readers.</summary>
    private const int FetchBytes = 1 << 20;

    /// <summary>The member name of a program that is the only reader over HTTP in its group.</summary>
    public const string DefaultMember = "default";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>The options of a reader without a group.</summary>
    public static ConsumerOptions Options { get; } = new()
    {
        AutoCommit = false,
        OffsetReset = OffsetReset.Earliest, // If retention has deleted the next records, the answer begins with those after them.
        FetchMaxBytes = FetchBytes,
        MaxPartitionFetchBytes = FetchBytes,
        MaxBufferedBytes = FetchBytes,
    };

    public static void MapConsume(this IEndpointRouteBuilder api)
    {
        api.MapGet("/topics/{topic}/records", async (
                string topic, KafkaClient client, CancellationToken cancellation, int? partition, string from = "earliest", int max = 100,
                int waitMs = 1000) =>
            Results.Ok(await ReadAsync(client, topic, partition, from, CheckMax(max), Wait(waitMs), cancellation)))
            .WithSummary("Reads records. `from` is earliest, latest, a time, or the `next` value from the previous response. If no records "
                + "are available, the request waits for up to waitMs.")
            .Produces<RecordPage>();
        api.MapPost("/groups/{group}/poll", (
                string group, string topic, RestMembers members, HttpContext context, string member = DefaultMember, int max = 100,
                int waitMs = 1000) =>
            members.ReadAsync(
                new(group, member), topic, CheckMax(max), Wait(waitMs),
                records => context.Response.WriteAsJsonAsync(
                    new RecordPage(records, null), RestJson.Default.RecordPage, null, context.RequestAborted),
                context.RequestAborted))
            .WithSummary("Reads the next records as a member of a group. This is a POST because it changes the group's state. Concurrent "
                + "readers must use different `member` values.")
            .Produces<RecordPage>();
        api.MapPost("/groups/{group}/commit",
            async (string group, RestMembers members, CancellationToken cancellation, string member = DefaultMember) =>
        {
            await members.CommitAsync(new(group, member), cancellation);
            return Results.NoContent();
        }).WithSummary(
            "Commits all records that the member has read. Uncommitted records are redelivered after the member leaves, so leave the group "
            + "if a poll response is lost.");
        api.MapDelete("/groups/{group}/members/{member}", async (string group, string member, RestMembers members) =>
        {
            await members.RemoveAsync(new(group, member));
            return Results.NoContent();
        }).WithSummary("Leaves the group. Idle members are removed automatically after one minute.");
    }

    private static async Task<RecordPage> ReadAsync(
        KafkaClient client, string topic, int? partition, string from, int max, TimeSpan wait, CancellationToken cancellation)
    {
        var positions = await ReadPosition.FindAsync(client, topic, partition, from, cancellation);
        await using var consumer = new RecordConsumer(client, Options);
        await consumer.AssignAsync(positions, cancellation);
        var records = await consumer.PollAsync(wait, cancellation, max);
        foreach (var record in records) positions[record.Partition] = record.Offset + 1;
        return new([.. records.Select(RecordJson.Of)], ReadPosition.Next(positions));
    }

    public static int CheckMax(int max) =>
        max is > 0 and <= MaxRecords ? max : throw new BadHttpRequestException($"max must be between 1 and {MaxRecords}");

    public static TimeSpan Wait(int ms) => ms >= 0 && ms <= MaxWait.TotalMilliseconds
        ? TimeSpan.FromMilliseconds(ms)
        : throw new BadHttpRequestException($"waitMs must be between 0 and {MaxWait.TotalMilliseconds}");
}
