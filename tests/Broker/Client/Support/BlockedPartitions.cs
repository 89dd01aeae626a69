using System.Diagnostics.Metrics;
using ActorBroker.Client;

namespace ActorBroker.Tests.Broker.Client.Support;

internal static class BlockedPartitions
{
    /// <summary>Returns the metric <c>kafka.consumer.blocked-partitions</c> of a group, or null if the group has no partitions.</summary>
    public static long? Of(string group)
    {
        long? sum = null;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Meter.Name: ClientTelemetry.Name, Name: "kafka.consumer.blocked-partitions" })
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
        {
            if (tags.ToArray().Contains(new("messaging.consumer.group.name", group))) sum = (sum ?? 0) + value;
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return sum;
    }
}
