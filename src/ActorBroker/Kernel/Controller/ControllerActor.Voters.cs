using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Controller;

/// <summary>Describes and changes the voters, and copies them into the metadata.</summary>
internal sealed partial class ControllerActor
{
    /// <summary>When this controller found that its broker is not a voter, or null if the broker is a voter.</summary>
    private TimeSpan? _noVoterSince;

    /// <summary>A broker without a cluster is its only voter, and has no address.</summary>
    private bool IsClustered => _quorum.Voters.Any(voter => voter.IsKnown);

    /// <returns>False if the command is not about the voters.</returns>
    private bool DecideVoters(Work work, CommandBatch batch)
    {
        if (work.Command is not (DescribeQuorum or AddVoter or RemoveVoter)) return false;
        var end = _quorum.End;
        var decision = VersionGate.Refusal(_state.Image, work.Command) is { } refusal ? new Decision([], refusal) : work.Command switch
        {
            AddVoter add => new Decision([], new AddVoter.Answer(Add(add))),
            RemoveVoter remove => (_policy.Voters.Contains(remove.Broker) ? null : VoterRules.StopAwaiting(_state.Image, remove.Broker))
                ?? new Decision([], new RemoveVoter.Answer(_quorum.RemoveVoter(remove.Broker, remove.Disk, Now))),
            _ => new Decision([], new DescribeQuorum.Answer(ApiResult.Ok, _quorum.Status(Now))),
        };
        if (!decision.Events.IsEmpty) _quorum.Append([Encode(decision.Events)], Now);
        if (_quorum.End == end)
        {
            Respond(work, decision.Answer);
            return true;
        }

        Invariant.Holds(batch.IsEmpty);
        batch.Add(work, decision, []);
        batch.End = _quorum.End;
        _committing = batch;
        return true;
    }

    private VoterOutcome Add(AddVoter add)
    {
        var session = _state.Image.Brokers.TryGetValue(add.Broker, out var broker) ? _cluster?.Sessions.Of(broker) : null;
        var node = session is not null && Address.Parse(session.Node) is { Host: { } host, Port: { } port }
            ? new VoterAddress(add.Broker, host, port)
            : VoterAddress.Unknown(add.Broker);
        // For a broker that is a voter already, the quorum has the better reason.
        return _quorum.Voters.All(voter => voter.Id != add.Broker)
            && VoterRules.MayAdd(_state.Image, add, node, session?.Report?.HasFixedPort ?? true) is { IsOk: false } refused
            ? new VoterOutcome(refused, IsPending: false)
            : _quorum.AddVoter(node, Now);
    }

    /// <summary>Copies the voters of the log into the policy and the metadata. It runs after the election and after each commit, when these
    /// voters are committed, so a controller also records a change that its predecessor has committed.</summary>
    private void FollowVoters()
    {
        if (!IsClustered) return;
        var voters = _quorum.Voters;
        if (!voters.Select(voter => voter.Id).SequenceEqual(_policy.Voters))
        {
            _policy = _policy with { Voters = [.. voters.Select(voter => voter.Id)] };
            // After a recovery, the configured voters that are missing become voters again.
            var expected = _policy.Voters.Union(_state.Image.Voters.Voters.IsEmpty ? _parts.Policy.Voters : _state.Image.Voters.Awaited);
            if (!expected.Order().SequenceEqual(_parts.Policy.Voters.Order()) && !_parts.Policy.Voters.IsEmpty)
                Log.OtherVoters(_log, string.Join(",", voters), string.Join(", ", _parts.Policy.Voters));
        }
        _noVoterSince = _policy.Voters.Contains(_parts.Self) ? null : _noVoterSince ?? Now;
        // The voters are not recorded before the cluster exists, or in a journal that is too old for this release.
        if (!_state.Image.Allows(MetadataVersions.Supported.Min) || _ownCommands.Any(command => command is RecordVoters)) return;
        if (_state.Image.Voters.Next(voters, _parts.Policy.Voters, new LogTail(_quorum.Epoch, _quorum.End)) is { } next)
            Handle(new RecordVoters(next));
    }

    private void TickVoters()
    {
        // Kafka's tools expect the controller among the voters, and a removed broker is about to stop. The pause lets the last answers and
        // metadata arrive.
        if (Now - _noVoterSince > _parts.ElectionTimeout && _committing is null)
        {
            Log.Resigns(_log, _parts.Self);
            Context.Stop(Self);
        }
        else if (_state.Image.Voters.Awaited.Where(_state.Image.IsActive).DefaultIfEmpty(BrokerId.None).First()
            is { IsNone: false } awaited)
        {
            Handle(new AddVoter(awaited, []));
        }
    }
}
