using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;

namespace ActorBroker.Groups;

/// <summary>Runs one <see cref="Group"/>: has its callers and timers, and appends its records. If it fails, the coordinator loads all
/// groups of the partition again.</summary>
internal sealed class GroupActor : ReceiveActor, IWithTimers
{
    private readonly Group _group;
    private readonly ImmutableArray<GroupEffect> _start;
    private readonly Leadership _partition;
    private readonly GroupsEnvironment _environment;
    private readonly Dictionary<Ticket, GroupCall> _callers = [];
    private long _lastTicket;
    private GroupListing? _listing;

    /// <summary>To the parent: the group's entry in <c>ListGroups</c> has changed.</summary>
    public sealed record Changed(GroupListing Listing);

    /// <summary>To the parent: the group was removed. It refuses requests until the parent stops the actor, so none is lost.</summary>
    public sealed record Removed(string Group);

    /// <summary>To the parent: the group has offsets in the open transaction of a producer.</summary>
    public sealed record JoinedTransaction(long ProducerId, string Group);

    public static Props Props(Group group, ImmutableArray<GroupEffect> start, Leadership partition, GroupsEnvironment environment) =>
        Akka.Actor.Props.Create(() => new GroupActor(group, start, partition, environment));

    /// <param name="start">The effects of <see cref="Group.Restore"/>.</param>
    public GroupActor(Group group, ImmutableArray<GroupEffect> start, Leadership partition, GroupsEnvironment environment)
    {
        (_group, _start, _partition, _environment) = (group, start, partition, environment);
        Receive<GroupCall>(call =>
        {
            var ticket = new Ticket(++_lastTicket);
            _callers.Add(ticket, call);
            Step(call.InputFor(ticket));
        });
        Receive<GroupQuery>(query => query.Read(_group.State is GroupState.Dead ? null : _group));
        Receive<GroupInput>(Step);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart()
    {
        Run(_start);
        if (!_group.IsUnknown) Step(new GroupInput.CheckAssignment());
    }

    protected override void PostStop()
    {
        foreach (var caller in _callers.Values) caller.Refuse(ErrorCode.NotCoordinator);
        _callers.Clear();
    }

    private void Step(GroupInput input) => Run(_group.Step(input, _environment.Time.GetUtcNow(), _environment.Metadata.Current));

    private void Run(ImmutableArray<GroupEffect> effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case GroupEffect.Reply(var to, var message):
                    if (_callers.Remove(to, out var caller)) caller.Complete(message);
                    break;
                case GroupEffect.Append append:
                    Append(append);
                    break;
                case GroupEffect.JoinedTransaction(var producerId): Context.Parent.Tell(new JoinedTransaction(producerId, _group.Id)); break;
                case GroupEffect.ArmTimer(var timer, var delay):
                    Timers.StartSingleTimer(timer, new GroupInput.TimerFired(timer), delay);
                    break;
                case GroupEffect.CancelTimer(var timer):
                    Timers.Cancel(timer);
                    break;
                case GroupEffect.ReportUnusableSubscription(var clientId):
                    Log.UnusableSubscription(_environment.Log, _group.Id, clientId);
                    break;
                case GroupEffect.Removed:
                    Context.Parent.Tell(new Removed(_group.Id));
                    break;
            }
        }
        ReportChange();
    }

    /// <summary>Appends one batch, so that the log has all of the records or none.</summary>
    private void Append(GroupEffect.Append effect)
    {
        using var builder = new RecordBatchBuilder(
            effect.Transaction is { Producer: var producer }
                ? new() { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, IsTransactional = true }
                : null);
        var (self, nowMs) = (Self, _environment.Time.GetUtcNow().ToUnixTimeMilliseconds());
        foreach (var record in effect.Records)
        {
            var (key, value) = OffsetsRecordCodec.Write(record);
            builder.Append(nowMs, key, value);
        }
        if (builder.UncompressedBytes > _partition.Log.Rules.MaxBatchBytes)
            builder.Options = builder.Options with { Codec = CompressionCodec.Zstd };
        _environment.Appender.Append(
            new CoordinatorAppend(
                _partition, builder.Build(), _environment.CommitTimeout,
                error => self.Tell(new GroupInput.Appended(effect.Id, error), ActorRefs.NoSender))
            {
                TransactionalId = effect.Transaction?.TransactionalId,
                AddsPartition = effect.Transaction is { AddsPartition: true },
            },
            _partition.Log);
    }

    private void ReportChange()
    {
        var listing = _group.List();
        if (listing == _listing || listing.State is GroupState.Dead || _group.IsUnknown) return;
        if (_listing is not null && listing.State != _listing.State)
            Log.StateChanged(_environment.Log, _group.Id, listing.State, _group.Generation);
        _listing = listing;
        Context.Parent.Tell(new Changed(listing));
    }
}
