using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Keeps the routes in the metadata consistent with its brokers, also in the recovery of a journal, where no feature
/// runs.</summary>
internal static class RouteCleanup
{
    /// <summary>Adds deletions to other decisions: the temporary queues of a broker that has left.</summary>
    public static Decision After(MetadataImage image, Decision decision)
    {
        if (!decision.Events.Any(change => LostHome(image, change) is not null)) return decision;
        var edit = new RouteEdit(image);
        foreach (var change in decision.Events)
        {
            if (LostHome(image, change) is { } home)
                foreach (var queue in edit.Image.Queues.Values.Where(q => q.Home == home).OrderBy(q => q.Name, StringComparer.Ordinal))
                    edit.Delete(queue);
            edit.Add(change);
        }
        return decision with { Events = edit.Finish() };
    }

    /// <summary>Only a fenced broker can be unregistered, so that event finds no queues.</summary>
    private static BrokerId? LostHome(MetadataImage image, MetadataEvent change) => change switch
    {
        _ when image.Queues.IsEmpty => null,
        MetadataEvent.BrokerChanged { IsFenced: true } e => e.Broker,
        MetadataEvent.BrokerRegistered(var broker) when image.Brokers.GetValueOrDefault(broker.Id)?.Epoch != broker.Epoch => broker.Id,
        _ => null,
    };
}
