using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Compares the releases of the brokers with the cluster's metadata.version.</summary>
internal sealed partial class ControllerActor
{
    /// <summary>The registration of each broker whose levels this controller has stored.</summary>
    private readonly Dictionary<BrokerId, long> _versionsRecorded = [];

    /// <returns>False: the broker can't read this cluster's metadata, and must not get them.</returns>
    private bool AcceptVersions(BrokerHeartbeat heartbeat)
    {
        var image = _state.Image;
        if (!VersionRules.Admits(image, heartbeat.Versions).IsOk)
        {
            // A broker that starts waits for metadata before it registers. After this answer it registers, and ends with the reason of the
            // refusal. A broker that has older metadata gets no answer, because that would renew its lease.
            if (heartbeat.Version == 0) Sender.Tell(new BrokerHeartbeatResponse(0) { SentAt = heartbeat.SentAt });
            return false;
        }
        // Each controller stores the levels again until the upgrade is finalized: an older one may have sent them to some brokers and not
        // to others.
        if (heartbeat.Versions.Max > image.MetadataVersion && image.Brokers.TryGetValue(heartbeat.Broker, out var broker)
            && broker.Incarnation == heartbeat.Incarnation && _versionsRecorded.GetValueOrDefault(broker.Id) != broker.Epoch)
        {
            _versionsRecorded[broker.Id] = broker.Epoch;
            Handle(new ControllerCommand.RecordVersions(broker.Id, broker.Epoch, heartbeat.Versions));
        }
        return true;
    }
}
