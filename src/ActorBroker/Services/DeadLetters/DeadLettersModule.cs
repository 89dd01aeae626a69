using System.Diagnostics.Metrics;
using ActorBroker.Modules;

namespace ActorBroker.DeadLetters;

/// <summary>Dead letters. Each source runs its own <see cref="DeadLetterWriter"/>, so this module has no actors.</summary>
internal sealed class DeadLettersModule : IBrokerModule
{
    private readonly DeadLetterMetrics _metrics = new();

    public DeadLettersModule(BrokerParts parts) => Environment = new(
        parts.Options.Id, parts.Options.Settings, parts.Metadata, parts.Appender, _metrics, parts.Environment.Time,
        parts.Environment.ClientTime, parts.LogOf<DeadLetterWriter>());

    public DeadLetterEnvironment Environment { get; }

    public void AddMetrics(Meter meter) => _metrics.AddTo(meter);
}
