using ActorBroker.Client.Shares;
using ActorBroker.Protocol.Kafka;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Server.Web.Rest;

/// <summary>The answer for a record of a share group.</summary>
/// <param name="Type">accept, release, reject, or renew to restart the record's lock.</param>
internal sealed record Acknowledgement(int? Partition = null, long? Offset = null, string Type = "accept");

/// <summary>Reads a queue over HTTP, as a member of a share group.</summary>
internal static class ShareEndpoints
{
    public static void MapShares(this IEndpointRouteBuilder api)
    {
        api.MapPost("/share-groups/{group}/poll", async (
                string group, string topic, RestMembers members, CancellationToken cancellation,
                string member = ConsumeEndpoints.DefaultMember, int max = 10, int waitMs = 1000) =>
            {
                var limit = ConsumeEndpoints.CheckMax(max);
                var wait = ConsumeEndpoints.Wait(waitMs);
                var records = await members.AcquireAsync(new(group, member, IsShare: true), topic, limit, wait, cancellation);
                return Results.Ok(new RecordPage(
                    [.. records.Select(range => RecordJson.Of(range.Record!) with { DeliveryCount = range.DeliveryCount })], null));
            })
            .WithSummary(
                "Acquires records as a member of a share group, and releases any unacknowledged records from the previous poll. Concurrent "
                + "readers must use different `member` values.")
            .Produces<RecordPage>();
        api.MapPost("/share-groups/{group}/acknowledge", async (
            string group, Acknowledgement[] records, RestMembers members, CancellationToken cancellation,
            string member = ConsumeEndpoints.DefaultMember) =>
        {
            await members.AcknowledgeAsync(new(group, member, IsShare: true), reader => Answer(reader, records), cancellation);
            return Results.NoContent();
        }).WithSummary("Accepts, releases, rejects or renews records from the member's last poll. If the request fails, the records may be "
            + "redelivered.");
        api.MapDelete("/share-groups/{group}/members/{member}", async (string group, string member, RestMembers members) =>
        {
            await members.RemoveAsync(new(group, member, IsShare: true));
            return Results.NoContent();
        }).WithSummary(
            "Leaves the share group and releases the member's records. Idle members are removed automatically after one minute.");
    }

    /// <summary>Gives all answers, or none if one of them is wrong.</summary>
    private static void Answer(ShareReader reader, Acknowledgement?[] records)
    {
        var held = reader.Held.Where(range => range.Record is not null).ToLookup(range => (range.Partition.Partition, range.First.Value));
        var answers = Array.ConvertAll(records, each => each is { Partition: { } partition, Offset: { } offset }
            ? (Type: TypeOf(each.Type), Range: held[(partition, offset)].FirstOrDefault() ?? throw new BadHttpRequestException(
                $"The member does not hold the record in partition {partition} at offset {offset}", StatusCodes.Status409Conflict))
            : throw new BadHttpRequestException("Each acknowledgement must include a partition and an offset"));
        foreach (var (type, range) in answers) range.Answer = type;
    }

    private static AcknowledgeType TypeOf(string? name) => name switch
    {
        "accept" => AcknowledgeType.Accept,
        "release" => AcknowledgeType.Release,
        "reject" => AcknowledgeType.Reject,
        "renew" => AcknowledgeType.Renew,
        _ => throw new BadHttpRequestException("type must be accept, release, reject or renew"),
    };
}
