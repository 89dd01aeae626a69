using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

/// <summary>
/// <c>/user/broker/alter-partition</c>: sends the ISRs that this broker's leaders propose to the controller (AlterPartition). One request
/// is in flight at a time, carrying all pending proposals. It also prompts leaders to check periodically for lagging followers.
/// </summary>
/// <remarks>Each proposal is answered by <see cref="Decided"/>.</remarks>
internal sealed class AlterPartitionManager : ReceiveActor, IWithTimers
{
    /// <summary>A controller that moves to another broker needs some seconds.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    private readonly BrokerId _self;
    private readonly TimeSpan _checkInterval;
    private readonly ILogger _log;
    private readonly Dictionary<ReplicaId, Propose> _waiting = [];
    private IController? _controller;
    private long _brokerEpoch = -1;
    private bool _isInFlight;

    /// <summary>Provides the controller. It is sent once when the broker starts.</summary>
    public sealed record Use(IController Controller);

    /// <summary>A leader's proposal of an ISR.</summary>
    public sealed record Propose(ReplicaId Id, TopicPartition Partition, IsrProposal Proposal, IActorRef Leader)
    {
        internal IsrChange Change => new(Id.Topic, Id.Partition, Proposal.LeaderEpoch, Proposal.PartitionEpoch, Proposal.Isr);
    }

    /// <summary>The answer to a leader's proposal.</summary>
    /// <param name="Result">The result, or null if no answer arrived. Then the ISR may have changed.</param>
    public sealed record Decided(IsrProposal Proposal, IsrResult? Result);

    private sealed record Answered(ImmutableArray<Propose> Sent, ControllerCommand.AlterPartition.Answer Answer);

    private sealed record NotAnswered(ImmutableArray<Propose> Sent, Exception Cause);

    private sealed record Check;

    /// <param name="maxLag">The value of <c>replica.lag.time.max.ms</c>.</param>
    public static Props Props(BrokerId self, TimeSpan maxLag, LocalReplicas replicas, ILogger log) =>
        Akka.Actor.Props.Create(() => new AlterPartitionManager(self, maxLag, replicas, log));

    public AlterPartitionManager(BrokerId self, TimeSpan maxLag, LocalReplicas replicas, ILogger log)
    {
        _self = self;
        _log = log;
        _checkInterval = maxLag / 2; // As in Kafka, a follower that stops leaves the ISR after at most 1.5 times the allowed lag.
        Receive<Use>(use => _controller = use.Controller);
        Receive<MetadataImage>(image => _brokerEpoch = image.Brokers.GetValueOrDefault(_self)?.Epoch ?? -1);
        Receive<Propose>(propose => _waiting[propose.Id] = propose);
        Receive<Answered>(On);
        Receive<NotAnswered>(failed =>
        {
            _isInFlight = false;
            Log.ProposalsNotAnswered(_log, failed.Cause.Message, failed.Sent.Length);
            foreach (var propose in failed.Sent) propose.Leader.Tell(new Decided(propose.Proposal, null));
        });
        Receive<Check>(_ =>
        {
            foreach (var replica in replicas.All)
                if (replica.NeedsIsrCheck) replica.Actor.Tell(Replica.CheckInSync.Instance);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => Timers.StartPeriodicTimer(new Check(), new Check(), _checkInterval);

    protected override bool AroundReceive(Receive receive, object message)
    {
        var isHandled = base.AroundReceive(receive, message);
        SendIfReady();
        return isHandled;
    }

    private void SendIfReady()
    {
        if (_isInFlight || _waiting.Count == 0 || _controller is null || _brokerEpoch < 0) return;
        _isInFlight = true;
        ImmutableArray<Propose> sent = [.. _waiting.Values];
        _waiting.Clear();
        var command = new ControllerCommand.AlterPartition(_self, _brokerEpoch, [.. sent.Select(propose => propose.Change)]);
        _controller.AskAsync<ControllerCommand.AlterPartition.Answer>(command, AnswerTimeout).PipeTo(
            Self, success: answer => new Answered(sent, answer), failure: cause => new NotAnswered(sent, cause));
    }

    private void On(Answered answered)
    {
        _isInFlight = false;
        var (sent, answer) = answered;
        var results = answer.Partitions.ToDictionary(result => new ReplicaId(result.Topic, result.Partition));
        (int Count, TopicPartition Partition, PartitionImage? Now) changed = default;
        (int Count, TopicPartition Partition, ErrorCode Error) refused = default;
        foreach (var (id, partition, proposal, leader) in sent)
        {
            var result = results.GetValueOrDefault(id) ?? new IsrResult(id.Topic, id.Partition, answer.Error, null);
            if (result is { Error: ErrorCode.None, Now: { } now }) changed = (changed.Count + 1, partition, now);
            else if (result.Error != ErrorCode.None) refused = (refused.Count + 1, partition, result.Error);
            leader.Tell(new Decided(proposal, result));
        }
        if (refused.Count > 0) Log.ProposalsRefused(_log, refused.Count, refused.Partition, refused.Error);
        if (changed.Now is { } last) Log.IsrsChanged(_log, changed.Count, changed.Partition, string.Join(", ", last.Isr));
    }
}
