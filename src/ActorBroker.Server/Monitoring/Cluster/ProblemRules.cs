using System.Globalization;
using ActorBroker.Core.Configs;

namespace ActorBroker.Server.Monitoring;

/// <summary>The operator's settings for what counts as a problem.</summary>
/// <param name="LagThreshold">A consumer is behind when its oldest unprocessed record is at least this old.</param>
/// <param name="Excluded">The keys of consumers whose lag is not a problem. An entry that ends with <c>*</c> is a prefix.</param>
internal sealed record ProblemRules(TimeSpan LagThreshold, string[] Excluded)
{
    /// <summary>Reads the current settings, which can change while the broker runs.</summary>
    public static ProblemRules Of(EmbeddedBroker broker)
    {
        var host = broker.Host;
        return new(
            BrokerConfigs.AlarmsLagThreshold.Of(host.Metadata.Current, host.Id, host.Options.Settings),
            BrokerConfigs.AlarmsLagExcludedConsumers.Of(host.Metadata.Current, host.Id, host.Options.Settings));
    }

    /// <param name="valueOf">Returns the value of a broker config.</param>
    public static ProblemRules Of(Func<string, string?> valueOf) => new(
        TimeSpan.FromMilliseconds(long.Parse(valueOf(BrokerConfigs.AlarmsLagThreshold.Name)!, CultureInfo.InvariantCulture)),
        ConfigRule.Elements(valueOf(BrokerConfigs.AlarmsLagExcludedConsumers.Name) ?? ""));

    public bool Excludes(string consumer) => Array.Exists(
        Excluded, entry => entry.EndsWith('*') ? consumer.StartsWith(entry[..^1], StringComparison.Ordinal) : consumer == entry);
}
