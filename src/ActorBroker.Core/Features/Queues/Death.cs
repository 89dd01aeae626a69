using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>The headers in which a message of a queue has its route.</summary>
internal static class QueueHeaders
{
    /// <summary>The label of the exchange to which the message was published. It is absent for the default exchange.</summary>
    public const string Exchange = "ab-exchange";
}

/// <summary>An entry of <see cref="DeadLetterInfo.History"/>, which lists the newest first: a queue has dead-lettered the message
/// <paramref name="Count"/> times for this reason. The other fields describe the first time.</summary>
/// <param name="Queue">The queue's label.</param>
/// <param name="Expiration">The message's own time to live, which a dead letter loses.</param>
/// <param name="IsFirst">True if the message had no death before.</param>
/// <param name="LastExchange">The exchange of the last time, or null if there was only one time.</param>
internal sealed record Death(
    string Queue, DeadLetterReason Reason, long Count, long TimeMs, string Exchange, string RoutingKey, string? Expiration, bool IsFirst,
    string? LastExchange = null)
{
    /// <summary>A message with this many different deaths goes on only after a rejection. A longer circle would go unnoticed.</summary>
    private const int MaxDeaths = 64;
    private const int MaxHeaderLength = 512 << 10;

    /// <returns>An empty list if the header is absent or malformed, because a Kafka producer can send any bytes.</returns>
    public static List<Death> ReadAll(string? header)
    {
        if (header is null or { Length: > MaxHeaderLength }) return [];
        try
        {
            return JsonSerializer.Deserialize(header, DeathJson.Default.ListDeath) is { Count: <= MaxDeaths } all
                && all.TrueForAll(static death => death is not null && Enum.IsDefined(death.Reason)) ? all : [];
        }
        catch (JsonException)
        {
            return [];
        }
    }

    /// <summary>Describes a message that has left its queue. A message in memory gets its place in the queue as its offset.</summary>
    public static DeadLetter DeadLetterOf(in QueueEntry entry, RecordCopy record, QueueImage queue, DeadLetterReason reason)
    {
        var deliveries = entry.Returns + (reason is DeadLetterReason.Rejected ? 1 : 0);
        var deadLetter = DeadLetter.Of(record.At(entry.Offset), new(queue.Name, 0), group: null, deliveries, reason);
        return entry.IsRejected ? deadLetter with { Info = deadLetter.Info with { Offset = null } } : deadLetter;
    }

    /// <summary>Makes the record for the dead-letter exchange. Its time to live starts again, and it is not delayed again.</summary>
    /// <param name="deaths">The letter's history.</param>
    public static RecordCopy RecordOf(DeadLetter deadLetter, QueueImage queue, long nowMs, out List<Death> deaths)
    {
        var original = deadLetter.Original.View;
        var headers = original.Headers.ToArray();
        var settings = queue.Settings;
        deaths = ReadAll(DeadLetterInfo.Read(headers)?.History);
        var death = new Death(
            queue.Label, deadLetter.Info.Reason, Count: 1, nowMs, TextOf(headers, QueueHeaders.Exchange) ?? "",
            TextOf(ExchangeRouter.KeyOf(original)), TextOf(headers, DeliveryHeaders.ExpiresAfter), IsFirst: false);
        death.AddTo(deaths);
        var info = deadLetter.Info with { History = JsonSerializer.Serialize(deaths, DeathJson.Default.ListDeath) };
        return RecordCopy.Of(
            deadLetter.Offset, nowMs, original.HasKey ? OptionalBytes.FromSpan(original.Key) : OptionalBytes.Null,
            original.HasValue ? OptionalBytes.FromSpan(original.Value) : OptionalBytes.Null,
            WithRoute(info.ToHeaders(headers, topic: null), settings.DeadLetterExchange, settings.DeadLetterKey));
    }

    /// <summary>Gives the headers of a redriven letter the exchange and the routing key that the message had in its queue.</summary>
    /// <param name="key">The key of the record.</param>
    public static RecordHeader[] RestoreRoute(RecordHeader[] headers, DeadLetterInfo info, ReadOnlySpan<byte> key)
    {
        if (ReadAll(info.History) is not [var death, ..]) return headers;
        var withoutKey = Array.FindAll(headers, header => header.Key != RoutingKeyHeader);
        return WithRoute(withoutKey, death.Exchange, death.RoutingKey == TextOf(key) ? null : death.RoutingKey);
    }

    /// <summary>True if the letter has left that queue before, and no consumer has rejected it since. It would circulate forever.</summary>
    public static bool ClosesCircle(List<Death> deaths, string queue)
    {
        foreach (var death in deaths)
        {
            if (death.Reason is DeadLetterReason.Rejected) return false;
            if (death.Queue == queue) return true;
        }

        return deaths.Count >= MaxDeaths;
    }

    private static string RoutingKeyHeader => Protocol.Exchanges.Exchange.RoutingKeyHeader;

    private static string TextOf(ReadOnlySpan<byte> bytes) => bytes.Length > byte.MaxValue ? "" : Encoding.UTF8.GetString(bytes);

    private static string? TextOf(RecordHeader[] headers, string name) =>
        Array.FindLast(headers, header => header.Key == name) is { Key: not null } found ? TextOf(found.Value) : null;

    /// <param name="key">The routing key, or null to keep the present one.</param>
    private static RecordHeader[] WithRoute(RecordHeader[] headers, string? exchange, string? key)
    {
        List<RecordHeader> routed = [.. headers];
        routed.RemoveAll(header => header.Key == QueueHeaders.Exchange || (header.Key == RoutingKeyHeader && key is not null));
        if (exchange is [_, ..]) routed.Add(new(QueueHeaders.Exchange, Encoding.UTF8.GetBytes(exchange)));
        if (key is not null) routed.Add(new(RoutingKeyHeader, Encoding.UTF8.GetBytes(key)));
        return [.. routed];
    }

    private void AddTo(List<Death> deaths)
    {
        var same = deaths.Find(death => death.Queue == Queue && death.Reason == Reason);
        if (same is not null) deaths.Remove(same);
        deaths.Insert(
            0, same is null ? this with { IsFirst = deaths.Count == 0 } : same with { Count = same.Count + 1, LastExchange = Exchange });
        if (deaths.Count > MaxDeaths) deaths.RemoveAt(MaxDeaths);
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(List<Death>))]
internal sealed partial class DeathJson : JsonSerializerContext;
