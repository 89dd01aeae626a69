using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;

namespace ActorBroker.Kafka.Handlers.Controller;

/// <summary>The observers are the serving brokers that are not voters. They get each committed change as metadata and store no journal, so
/// they are shown at the high watermark, without a directory.</summary>
internal sealed class DescribeQuorumHandler(MetadataCache metadata, IController controller, TimeProvider time)
    : ApiHandler<DescribeQuorumRequest, DescribeQuorumResponse>
{
    /// <summary>The request has no timeout of its own, and its sender most needs an answer when there is no controller.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    protected override Rule Permissions => new Rule().Cluster(AclOperation.Describe, (_, need) => new(need.Error, need.Message, [], []));

    protected override async ValueTask<DescribeQuorumResponse> HandleAsync(DescribeQuorumRequest request, RequestContext context)
    {
        if (request.Topics is not [{ Name: DescribeQuorumRequest.MetadataTopic, Partitions: [{ Index: 0 }] }])
            return new(
                ErrorCode.UnknownTopicOrPartition, $"Only partition 0 of {DescribeQuorumRequest.MetadataTopic} has a quorum.", [], []);
        try
        {
            var answer = await AskAsync().ConfigureAwait(false);
            return answer.Status is { } status ? ResponseOf(status) : new(answer.Result.Error, answer.Result.Message, [], []);
        }
        catch (TimeoutException e)
        {
            return new(ErrorCode.RequestTimedOut, e.Message, [], []);
        }
    }

    /// <summary>A controller that was removed from the voters resigns soon. Kafka's tool fails if the leader is not a voter, so this method
    /// waits for the next controller.</summary>
    private async Task<ControllerCommand.DescribeQuorum.Answer> AskAsync()
    {
        var started = time.GetTimestamp();
        while (true)
        {
            var answer = await controller.AskAsync<ControllerCommand.DescribeQuorum.Answer>(new ControllerCommand.DescribeQuorum(), Timeout)
                .ConfigureAwait(false);
            if (answer.Status is not { } status || status.Voters.Any(voter => voter.Address.Id == status.Leader)
                || time.GetElapsedTime(started) > Timeout) return answer;
            await Task.Delay(Pause, time).ConfigureAwait(false);
        }
    }

    private DescribeQuorumResponse ResponseOf(QuorumStatus status)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var voters = status.Voters.Select(voter =>
        {
            var answeredMs = voter.End == Offset.None ? -1 : nowMs - (long)voter.Silence.TotalMilliseconds;
            // The controller fences a node some seconds before the quorum detects the node's absence.
            var isFenced = metadata.Current.Brokers.GetValueOrDefault(voter.Address.Id) is { IsFenced: true };
            var caughtUpMs = !voter.Counts || isFenced ? -1 : voter.Address.Id == status.Leader ? nowMs : answeredMs;
            return new DescribeQuorumResponse.Replica(voter.Address.Id, new TopicId(voter.Disk), voter.End, answeredMs, caughtUpMs);
        });
        var observers = metadata.Current.Brokers.Keys.Where(metadata.Current.IsServing)
            .Except(status.Voters.Select(voter => voter.Address.Id))
            .Select(id => new DescribeQuorumResponse.Replica(id, TopicId.None, status.Committed));
        var nodes = status.Voters.Select(voter => voter.Address).Where(address => address.IsKnown)
            .Select(address => new DescribeQuorumResponse.Node(address.Id, [new("CONTROLLER", address.Host, (ushort)address.Port)]));
        var partition = new DescribeQuorumResponse.Partition(
            0, ErrorCode.None, null, status.Leader, status.Epoch, status.Committed, [.. voters], [.. observers]);
        return new(ErrorCode.None, null, [new(DescribeQuorumRequest.MetadataTopic, [partition])], [.. nodes]);
    }
}

/// <summary>Ignores the directory id of the request, because the broker sends its own id to the controller.</summary>
internal sealed class AddRaftVoterHandler(VoterRequests requests) : ApiHandler<AddRaftVoterRequest, RaftVoterResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override ValueTask<RaftVoterResponse> HandleAsync(AddRaftVoterRequest request, RequestContext context) =>
        requests.ChangeAsync<ControllerCommand.AddVoter.Answer>(
            context, request.ClusterId, request.TimeoutMs, $"addition of voter {request.VoterId}",
            new ControllerCommand.AddVoter(
                request.VoterId, [.. request.Listeners.Select(l => new VoterAddress(request.VoterId, l.Host, l.Port))]),
            static answer => answer.Outcome);
}

internal sealed class RemoveRaftVoterHandler(VoterRequests requests) : ApiHandler<RemoveRaftVoterRequest, RaftVoterResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override ValueTask<RaftVoterResponse> HandleAsync(RemoveRaftVoterRequest request, RequestContext context) =>
        requests.ChangeAsync<ControllerCommand.RemoveVoter.Answer>(
            context, request.ClusterId, timeoutMs: 0, $"removal of voter {request.VoterId}",
            new ControllerCommand.RemoveVoter(request.VoterId, request.VoterDirectoryId.Value), static answer => answer.Outcome);
}

/// <summary>Retries a change of the voters while it is pending. This lets the controller decide other commands meanwhile, and after a
/// failover the next controller gets the change.</summary>
internal sealed class VoterRequests(MetadataCache metadata, IController controller, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <param name="what">Describes the change for the audit log.</param>
    public async ValueTask<RaftVoterResponse> ChangeAsync<TResponse>(
        RequestContext context, string? clusterId, int timeoutMs, string what, ControllerCommand command,
        Func<TResponse, VoterOutcome> outcomeOf)
        where TResponse : ControllerResponse
    {
        var cluster = metadata.Current.ClusterId;
        var result = clusterId is not null && clusterId != cluster
            ? new ApiResult(ErrorCode.InconsistentClusterId, $"Cluster ID mismatch: this is cluster {cluster}.")
            : await RepeatAsync(command, ControllerRequests.TimeoutOf(timeoutMs), outcomeOf).ConfigureAwait(false);
        AuditLog.Changed(context, what, result.Error);
        return new RaftVoterResponse(result.Error, result.Message);
    }

    private async Task<ApiResult> RepeatAsync<TResponse>(
        ControllerCommand command, TimeSpan timeout, Func<TResponse, VoterOutcome> outcomeOf)
        where TResponse : ControllerResponse
    {
        var started = time.GetTimestamp();
        try
        {
            while (true)
            {
                var outcome =
                    outcomeOf(await controller.AskAsync<TResponse>(command, timeout - time.GetElapsedTime(started)).ConfigureAwait(false));
                // The loop ends after nine tenths of the time, so that the client gets this reason before its own timeout.
                if (!outcome.IsPending || time.GetElapsedTime(started) + Pause > 0.9 * timeout) return outcome.Result;
                await Task.Delay(Pause, time).ConfigureAwait(false);
            }
        }
        catch (TimeoutException)
        {
            return ControllerRequests.TimedOut;
        }
    }
}
