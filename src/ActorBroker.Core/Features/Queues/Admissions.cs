using ActorBroker.Core.Metadata;
using static ActorBroker.Core.Queues.QueueMessage;

namespace ActorBroker.Core.Queues;

/// <summary>A number of messages and the size of their bodies.</summary>
internal readonly record struct QueueLength(long Messages, long BodyBytes)
{
    public QueueLength Plus(QueueLength other) => new(Messages + other.Messages, BodyBytes + other.BodyBytes);

    public bool Exceeds(QueueSettings settings) =>
        (settings.MaxLength >= 0 && Messages > settings.MaxLength) || (settings.MaxBytes >= 0 && BodyBytes > settings.MaxBytes);
}

/// <summary>Keeps a durable queue that rejects publishes within its limits. Publishers append to the log themselves, so each first
/// reserves room for its batch, and releases it when the append has ended.</summary>
/// <remarks>Until its release, a batch may count twice: in the log and as a reservation. So a request that does not fit waits while
/// there are reservations, and is rejected only if the stored messages alone leave no room.</remarks>
internal sealed class Admissions(QueueSettings settings, Action<QueueAddress, QueueMessage> send)
{
    /// <summary>An append ends within 30 seconds, so the release of an older reservation was lost.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(35);

    /// <summary>A publisher has one batch in flight, so it has at most one reservation or one waiting request.</summary>
    private readonly Dictionary<QueueAddress, (QueueLength Length, TimeSpan Deadline)> _reserved = [];
    private readonly List<(QueueAddress Client, Request Request)> _waiting = [];

    /// <summary>The sum of all reservations.</summary>
    private QueueLength _sum;

    /// <summary>When <see cref="TakeOverdue"/> may find the next reservation, or null if there is none.</summary>
    public TimeSpan? NextDeadline { get; private set; }

    public void Configure(QueueSettings changed) => settings = changed;

    public void Add(QueueAddress client, Request request)
    {
        Release(client);
        _waiting.Add((client, request));
    }

    /// <summary>Ends the publisher's reservation or request.</summary>
    public void Release(QueueAddress client)
    {
        _waiting.RemoveAll(each => each.Client == client);
        if (_reserved.Remove(client, out var ended)) _sum = _sum.Plus(new(-ended.Length.Messages, -ended.Length.BodyBytes));
        if (_reserved.Count == 0) NextDeadline = null;
    }

    /// <summary>Answers the waiting requests in their order, as far as possible.</summary>
    /// <param name="stored">The length of the queue, counted after the appends of all released reservations.</param>
    public void Decide(QueueLength stored, TimeSpan now)
    {
        var answered = 0;
        while (answered < _waiting.Count && TryDecide(_waiting[answered].Client, _waiting[answered].Request, stored, now)) answered++;
        _waiting.RemoveRange(0, answered);
    }

    /// <summary>Returns the publishers whose reservations the caller must release.</summary>
    public List<QueueAddress> TakeOverdue(TimeSpan now)
    {
        List<QueueAddress> overdue = [];
        NextDeadline = null;
        foreach (var (client, (_, deadline)) in _reserved)
        {
            if (deadline <= now) overdue.Add(client);
            else if (NextDeadline is null || deadline < NextDeadline) NextDeadline = deadline;
        }

        return overdue;
    }

    /// <summary>Makes the waiting publishers look for the queue again.</summary>
    public void Stop()
    {
        foreach (var (client, request) in _waiting) send(client, request.Refusal()!);
    }

    private bool TryDecide(QueueAddress client, Request request, QueueLength stored, TimeSpan now)
    {
        var sizes = request.BodyBytes ?? [];
        var used = stored.Plus(_sum);
        var admitted = new QueueLength();
        foreach (var size in sizes)
        {
            if (used.Plus(admitted).Plus(new(1, size)).Exceeds(settings)) break;
            admitted = admitted.Plus(new(1, size));
        }

        var rejected = 0;
        if (admitted.Messages > 0)
        {
            _reserved.Add(client, (admitted, now + Timeout));
            _sum = _sum.Plus(admitted);
            NextDeadline ??= now + Timeout;
        }
        else if (_reserved.Count > 0) return false;
        else
        {
            while (rejected < sizes.Length && stored.Plus(new(1, sizes[rejected])).Exceeds(settings)) rejected++;
        }

        // Consumers may make room before the publisher offers the rest again.
        var deferred = sizes.Length - (int)admitted.Messages - rejected;
        send(client, new Answer(request.Id, new(QueueError.None, admitted.Messages) { Deferred = deferred }));
        return true;
    }
}
