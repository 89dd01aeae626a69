using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Compares the releases of the brokers with the cluster's metadata.version.</summary>
internal sealed partial class ControllerActor
{
    /// <summary>For each broker, the epoch of the registration whose levels this controller has stored.</summary>
    private readonly Dictionary<BrokerId, long> _versionsRecorded = [];

    /// <returns>False if the broker can't read this cluster's metadata, and must not receive it.</returns>
    private bool AcceptVersions(BrokerHeartbeat heartbeat)
    {
        var image = _state.Image;
        if (VersionRules.Admits(image, heartbeat.Versions) is { IsOk: false } refusal)
        {
            // A starting broker exits with the reason. A broker that has served gets no answer, because a release that does not know the
            // field would renew its lease.
            if (heartbeat.PublishedVersion == 0)
                Sender.Tell(new BrokerHeartbeatResponse(0) { SentAt = heartbeat.SentAt, Refusal = refusal.Message });
            return false;
        }
        // Each controller stores the levels again until the upgrade is finalized, because an older controller may have sent them to only
        // some of the brokers.
        if (heartbeat.Versions.Max > image.MetadataVersion && image.Brokers.TryGetValue(heartbeat.Broker, out var broker)
            && broker.Incarnation == heartbeat.Incarnation && _versionsRecorded.GetValueOrDefault(broker.Id) != broker.Epoch)
        {
            _versionsRecorded[broker.Id] = broker.Epoch;
            Handle(new ControllerCommand.RecordVersions(broker.Id, broker.Epoch, heartbeat.Versions));
        }
        return true;
    }
}
