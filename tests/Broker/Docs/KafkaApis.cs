using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Tests.Support.GeneratedText;

namespace ActorBroker.Tests.Broker.Docs;

/// <summary>Describes <see cref="ApiVersionTable"/> for the reference.</summary>
internal static class KafkaApis
{
    private const int FirstOwnKey = 1000;

    /// <summary>The APIs of Kafka 4.1 for clients that the broker may lack. An API leaves the page when the table has its key.</summary>
    private static readonly (int Key, string Name)[] Wanted =
    [
        (38, "CreateDelegationToken"), (39, "RenewDelegationToken"), (40, "ExpireDelegationToken"), (41, "DescribeDelegationToken"),
        (71, "GetTelemetrySubscriptions"), (72, "PushTelemetry"), (74, "ListConfigResources"), (88, "StreamsGroupHeartbeat"),
        (89, "StreamsGroupDescribe"),
    ];

    public static string Versions() => Table(
        ["Key", "API", "Versions"],
        ApiVersionTable.All.ToArray().Select(api => (string[])
            [$"{(int)api.Key}", $"{api.Key}", api.Min == api.Max ? $"{api.Min}" : $"{api.Min} to {api.Max}"]));

    public static string Differences()
    {
        var missing = Wanted.Where(api => !ApiVersionTable.TryGet((ApiKey)api.Key, out _)).Select(api => $"{api.Name} ({api.Key})");
        var own = ApiVersionTable.All.ToArray().Where(api => (int)api.Key >= FirstOwnKey).Select(api => $"{api.Key} ({(int)api.Key})");
        return $"""
            - These client APIs are not supported: {string.Join(", ", missing)}.
            - Kafka's internal broker and controller APIs are not supported, because brokers coordinate through Akka.NET messages.
            - These APIs are specific to ActorBroker: {string.Join(", ", own)}.
            """;
    }
}
