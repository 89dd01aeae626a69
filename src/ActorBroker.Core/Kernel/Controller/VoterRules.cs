using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Checks a change of the voters against the metadata. <see cref="VoterChange"/> has the rules of the quorum.</summary>
internal static class VoterRules
{
    /// <param name="node">The address of the broker's actor system. It is unknown if the broker has no cluster, or has sent no
    /// heartbeat.</param>
    /// <param name="hasFixedPort">True if the address stays the same after a restart. Otherwise no candidate would find the restarted
    /// voter.</param>
    public static ApiResult MayAdd(MetadataImage image, ControllerCommand.AddVoter command, VoterAddress node, bool hasFixedPort = true)
    {
        var result = BrokerRules.Find(image, command.Broker, out var broker);
        if (!result.IsOk) return result;
        if (!broker!.IsActive || !node.IsKnown)
            return new(
                ErrorCode.BrokerNotAvailable, $"Broker {broker.Id} is not an active cluster member. Start it and wait until it is ready.");
        if (broker.IsDraining) return new(ErrorCode.InvalidRequest, $"Broker {broker.Id} is being decommissioned.");
        if (!hasFixedPort)
            return new(
                ErrorCode.InvalidRequest,
                $"Broker {broker.Id} uses a different controller port each time it starts. Add CONTROLLER://:9093 to its listeners and "
                + "controller.listener.names=CONTROLLER, or set akka.remote.dot-netty.tcp.port, and restart it.");
        // The host is not compared, because Kafka's tool sends the host on which a listener is bound if the file advertises none.
        return command.Listeners.IsEmpty || command.Listeners.Any(listener => listener.Port == node.Port)
            ? ApiResult.Ok
            : new(ErrorCode.InvalidRequest,
                $"Other brokers reach broker {broker.Id} at {node.Host}:{node.Port}, but none of the specified listeners uses that port.");
    }

    /// <summary>Ends the wait for a broker that the controller would add; see <see cref="RecordedVoters.Awaited"/>.</summary>
    /// <returns>Null if the controller does not await the broker.</returns>
    public static Decision? StopAwaiting(MetadataImage image, BrokerId broker) => !image.Voters.Awaited.Contains(broker) ? null : new(
        [new MetadataEvent.VotersRecorded(image.Voters with { Awaited = image.Voters.Awaited.Remove(broker) })],
        new ControllerCommand.RemoveVoter.Answer(default));
}
