using ActorBroker.Protocol;

namespace ActorBroker.Apis;

/// <summary>The client id with which a broker collects its metrics, history and alarms.</summary>
internal static class MonitorClientId
{
    private const string Prefix = "broker-", Suffix = "-monitor";

    public static string Of(BrokerId broker) => $"{Prefix}{broker.Value}{Suffix}";

    public static bool Matches(string clientId) =>
        clientId.StartsWith(Prefix, StringComparison.Ordinal) && clientId.EndsWith(Suffix, StringComparison.Ordinal)
        && clientId.Length > Prefix.Length + Suffix.Length
        && !clientId.AsSpan()[Prefix.Length..^Suffix.Length].ContainsAnyExceptInRange('0', '9');
}
