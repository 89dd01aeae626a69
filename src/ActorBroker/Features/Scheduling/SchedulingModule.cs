using System.Diagnostics.Metrics;
using ActorBroker.Modules;
using ActorBroker.Positions;

namespace ActorBroker.Scheduling;

/// <summary>Delayed delivery.</summary>
internal sealed class SchedulingModule(BrokerParts parts, WaitingRecords waiting, SkippedOffsets skipped) : IBrokerModule
{
    public void Start(IBrokerActors actors)
    {
        var environment = new SchedulingEnvironment(
            parts.Options.Id, parts.Options.Settings, parts.Replicas, parts.Appender, waiting, skipped, parts.Environment.Time,
            parts.Environment.ClientTime, parts.LogOf<ScheduledRecords>());
        actors.StartWithMetadata(ScheduledRecords.Props(environment), "scheduled");
    }

    public void AddMetrics(Meter meter) => meter.CreateObservableGauge(
        "actorbroker_delayed_records", () => waiting.Count, description: "Delayed records pending on this broker");
}
