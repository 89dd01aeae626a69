using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>The headers in which a message of a queue has its history.</summary>
internal static class QueueHeaders
{
    /// <summary>The label of the exchange to which the message was published. It is absent for the default exchange.</summary>
    public const string Exchange = "ab-exchange";

    /// <summary>A JSON list of <see cref="Death"/>, newest first.</summary>
    public const string Deaths = "ab-deaths";
}

internal enum DeathReason
{
    Rejected,
    Expired,
    MaxLength,
    DeliveryLimit,
}

/// <summary>A queue has given a message up <paramref name="Count"/> times for this reason. The other fields describe the first
/// time.</summary>
/// <param name="Queue">The queue's label.</param>
/// <param name="Expiration">The message's own time to live, which a dead letter loses.</param>
/// <param name="IsFirst">True if the message had no death before.</param>
/// <param name="LastExchange">The exchange of the last time, or null if there was only one time.</param>
internal sealed record Death(
    string Queue, DeathReason Reason, long Count, long TimeMs, string Exchange, string RoutingKey, string? Expiration, bool IsFirst,
    string? LastExchange = null)
{
    /// <summary>A message with this many different deaths goes on only after a rejection. A longer circle would go unnoticed.</summary>
    private const int MaxDeaths = 64;
    private const int MaxHeaderBytes = 512 << 10;

    /// <returns>An empty list if the header is malformed, because a Kafka producer can send any bytes.</returns>
    public static List<Death> ReadAll(ReadOnlySpan<byte> header)
    {
        if (header.Length > MaxHeaderBytes) return [];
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

    /// <summary>Makes the dead letter of a record. Its time to live starts again, and it is not delayed again.</summary>
    /// <param name="deaths">The letter's history.</param>
    public static RecordCopy LetterOf(in RecordView record, QueueImage queue, DeathReason reason, long nowMs, out List<Death> deaths)
    {
        var (headers, settings) = (new List<RecordHeader>(), queue.Settings);
        var death = new Death(queue.Label, reason, 1, nowMs, "", TextOf(ExchangeRouter.KeyOf(record)), null, IsFirst: false);
        deaths = [];
        foreach (var header in record.Headers)
        {
            var name = Encoding.UTF8.GetString(header.Key);
            if (name == QueueHeaders.Deaths) deaths = ReadAll(header.Value);
            else if (name == QueueHeaders.Exchange) death = death with { Exchange = TextOf(header.Value) };
            else if (name == DeliveryHeaders.ExpiresAfter) death = death with { Expiration = TextOf(header.Value) };
            else if (!DeliveryHeaders.IsDelay(name) && (name != RoutingKeyHeader || settings.DeadLetterKey is null))
                headers.Add(new(name, header.HasValue ? header.Value.ToArray() : null));
        }

        death.AddTo(deaths);
        headers.Add(new(QueueHeaders.Deaths, JsonSerializer.SerializeToUtf8Bytes(deaths, DeathJson.Default.ListDeath)));
        if (settings.DeadLetterExchange is [_, ..] exchange) headers.Add(new(QueueHeaders.Exchange, Encoding.UTF8.GetBytes(exchange)));
        if (settings.DeadLetterKey is { } key) headers.Add(new(RoutingKeyHeader, Encoding.UTF8.GetBytes(key)));
        return RecordCopy.Of(
            record.Offset, nowMs, record.HasKey ? OptionalBytes.FromSpan(record.Key) : OptionalBytes.Null,
            record.HasValue ? OptionalBytes.FromSpan(record.Value) : OptionalBytes.Null, headers.ToArray());
    }

    /// <summary>True if the letter has left that queue before, and no consumer has rejected it since. It would circulate forever.</summary>
    public static bool ClosesCircle(List<Death> deaths, string queue)
    {
        foreach (var death in deaths)
        {
            if (death.Reason is DeathReason.Rejected) return false;
            if (death.Queue == queue) return true;
        }

        return deaths.Count >= MaxDeaths;
    }

    private static string RoutingKeyHeader => Protocol.Exchanges.Exchange.RoutingKeyHeader;

    private static string TextOf(ReadOnlySpan<byte> bytes) => bytes.Length > byte.MaxValue ? "" : Encoding.UTF8.GetString(bytes);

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
