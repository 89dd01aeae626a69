using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Maps the priority of a message to a level of its queue. A queue serves a level only while all higher ones are empty.</summary>
internal static class QueuePriorities
{
    /// <summary>RabbitMQ's quorum queues treat the priorities up to this one as normal, and all others as high.</summary>
    private const int MaxNormalPriority = 4;

    public static int LevelsOf(QueueSettings settings) =>
        settings.MaxPriority > 0 ? settings.MaxPriority + 1 : settings.HasHighPriority ? 2 : 1;

    /// <summary>A message without a valid priority has the lowest level.</summary>
    public static byte LevelOf(in RecordView record, QueueSettings settings)
    {
        if (settings is { MaxPriority: 0, HasHighPriority: false }) return 0;
        foreach (var header in record.Headers)
        {
            if (!header.Key.SequenceEqual("amqp-priority"u8)) continue;
            if (!byte.TryParse(header.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var priority)) return 0;
            return (byte)(settings.MaxPriority > 0 ? Math.Min(priority, settings.MaxPriority) : priority > MaxNormalPriority ? 1 : 0);
        }

        return 0;
    }
}
