using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>A command that the controller must decide.</summary>
/// <param name="Request">The broker's request, or null for a command of the controller itself.</param>
internal sealed record Work(ControllerCommand Command, Request? Request, IActorRef Sender);

/// <summary>The decisions that the voters commit with one round trip and one flush. Not thread-safe.</summary>
/// <remarks>Each command is decided on the state after the earlier ones, and has its own journal entries. So the journal is the same as if
/// the commands had been committed one by one, and a crash that commits only a prefix leaves a valid state. Nothing that depends on
/// <see cref="State"/> may leave the controller before the commit, not even a rejection.</remarks>
/// <param name="committed">The controller's committed state.</param>
internal sealed class CommandBatch(ClusterState committed)
{
    /// <summary>Limits how long heartbeats and the brokers' own commands wait for one batch.</summary>
    public const int MaxCommands = 256;

    /// <summary>A batch of this size gets no further commands, so that it usually fits into one message to the voters.</summary>
    private const int MaxBytes = 256 << 10;

    private readonly List<Decided> _decisions = [];
    private readonly List<ReadOnlyMemory<byte>> _entries = [];
    private readonly HashSet<(UInt128 Incarnation, long Number)> _requests = [];

    /// <summary>The size of <see cref="_entries"/>.</summary>
    private long _bytes;

    /// <param name="State">The state after the decision.</param>
    public sealed record Decided(Work Work, Decision Decision, ClusterState State);

    /// <summary>The uncommitted state after all decisions.</summary>
    public ClusterState State { get; private set; } = committed;

    public IReadOnlyList<Decided> Decisions => _decisions;

    /// <summary>Further copies of requests in this batch. They get the responses of the originals.</summary>
    public List<(Request Request, IActorRef Sender)> Retries { get; } = [];

    public ImmutableArray<ReadOnlyMemory<byte>> Entries => [.. _entries];

    /// <summary>The journal's offset after the entries, or none until they are appended. A batch of reads appends nothing, and waits for
    /// <see cref="Core.Controller.Quorum.QuorumCandidate.ConfirmLeadership"/> instead.</summary>
    public Offset End { get; set; } = Offset.None;

    public bool IsEmpty => _decisions.Count == 0;

    public bool IsFull => _bytes >= MaxBytes;

    public bool Contains(Request request) => _requests.Contains((request.Incarnation, request.Number));

    public bool Contains(ControllerCommand command) => _decisions.Exists(decided => decided.Work.Command == command);

    /// <param name="decision">A decision that was made on <see cref="State"/>.</param>
    /// <param name="entries">The decision's journal entries, unless the caller has already appended them.</param>
    public void Add(Work work, Decision decision, ImmutableArray<ReadOnlyMemory<byte>> entries)
    {
        Invariant.Holds(End.IsNone);
        if (work.Request is { } request) _requests.Add((request.Incarnation, request.Number));
        foreach (var change in decision.Events) State = State.Apply(change);
        _decisions.Add(new(work, decision, State));
        _entries.AddRange(entries);
        _bytes += entries.Sum(entry => entry.Length);
    }

    /// <summary>Returns the events in lists that each fit into a message. Brokers get a decision in parts only if it needs several
    /// messages by itself.</summary>
    public IEnumerable<ImmutableArray<MetadataEvent>> EventsByMessage()
    {
        var all = MetadataEvents.Split([.. _decisions.SelectMany(decided => decided.Decision.Events)]);
        if (all is [{ IsEmpty: false }]) return all;
        return _decisions.Select(decided => decided.Decision.Events).Where(events => !events.IsEmpty)
            .SelectMany(events => MetadataEvents.Split(events));
    }
}
