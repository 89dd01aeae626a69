using ActorBroker.Core.Controller;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Compares the releases of the brokers with the cluster's metadata.version.</summary>
internal sealed partial class ControllerActor
{
    /// <returns>False if the broker can't read this cluster's metadata, and must not receive it.</returns>
    private bool AcceptVersions(BrokerHeartbeat heartbeat)
    {
        var image = _state.Image;
        if (image.ClusterId.Length == 0 || VersionRules.Admits(image, heartbeat.Versions) is not { IsOk: false } rejection) return true;
        // A starting broker exits with the reason. One that has served clients receives no response, so its lease expires.
        if (heartbeat.PublishedVersion == 0)
            Sender.Tell(new BrokerHeartbeatResponse(0) { SentAt = heartbeat.SentAt, Refusal = rejection.Message });
        return false;
    }
}
