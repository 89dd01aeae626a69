using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Compares the releases of the brokers with the cluster's metadata.version.</summary>
internal sealed partial class ControllerActor
{
    /// <summary>The brokers that run this release, while the level is too low for it.</summary>
    private readonly HashSet<BrokerId> _upgraded = [];

    /// <summary>True if the raise of the level must be the next entry of the journal. Any earlier entry would refer to the converted state,
    /// but be read as one of the earlier release.</summary>
    private bool AwaitsRaise => _isConverted && VersionRules.NeedsMigration(_state.Image);

    /// <returns>False if the broker can't read this cluster's metadata, and must not receive it.</returns>
    private bool AcceptVersions(BrokerHeartbeat heartbeat)
    {
        var image = _state.Image;
        if (image.ClusterId.Length == 0 || VersionRules.Admits(image, heartbeat.Versions) is not { IsOk: false } rejection) return true;
        if (VersionRules.NeedsMigration(image)) RaiseWithMajority(heartbeat);
        // A starting broker exits with the reason. One that has served clients receives no response, so its lease expires.
        else if (heartbeat.PublishedVersion == 0)
            Sender.Tell(new BrokerHeartbeatResponse(0) { SentAt = heartbeat.SentAt, Refusal = rejection.Message });
        return false;
    }

    /// <summary>Raising the level locks out the earlier release, so one broker that was upgraded by mistake must not do it. Without a
    /// majority this controller has no sessions, and resigns.</summary>
    private void RaiseWithMajority(BrokerHeartbeat heartbeat)
    {
        var level = MetadataVersions.Supported.Max;
        if (heartbeat.Versions.Contains(level)) _upgraded.Add(heartbeat.Broker);
        var voters = _quorum.Voters;
        if (voters.Count(voter => _upgraded.Contains(voter.Id)) <= voters.Length / 2) return;
        if (Handle(new ControllerCommand.RaiseMetadataVersion(level))) Log.Migrates(_log, (short)level);
    }
}
