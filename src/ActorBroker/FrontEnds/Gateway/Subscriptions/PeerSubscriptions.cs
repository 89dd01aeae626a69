using ActorBroker.Client.Connections;
using ActorBroker.Gateway.Remoting;
using ActorBroker.Messages;

namespace ActorBroker.Gateway.Subscriptions;

/// <summary>The subscriptions of one connection. Only the connection's actor calls it.</summary>
/// <param name="inActor">Runs an action in that actor, unless it has stopped.</param>
/// <param name="explain">Translates an exception for the peer.</param>
internal sealed class PeerSubscriptions(
    Func<KafkaClient> clients, Func<ReaderSlots.Slot> takeSlot, TimeProvider time, Func<UInt128> newId, Action<Action> inActor,
    Func<Exception, GatewayException> explain)
{
    /// <summary>Subscriptions count until they have left their groups.</summary>
    public const int MaxSubscriptions = 64;

    private const int MaxGroupLength = 1000;

    private static readonly TimeSpan MinConfirmTimeout = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxConfirmTimeout = TimeSpan.FromHours(1);

    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(1);

    /// <summary>When the broker needs a subscription to end, it waits only this long for confirmations that are in flight.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Guid, Subscription> _open = [];

    /// <summary>Each task ends when the subscriber has got its first <see cref="Subscribed"/>, or fails if the subscription ends
    /// before.</summary>
    private readonly Dictionary<Guid, TaskCompletionSource> _starting = [];
    private readonly Dictionary<Guid, Task> _closing = [];
    private long _numbers;

    /// <summary>Null until the broker stops. It then completes when no subscription is open.</summary>
    private TaskCompletionSource? _drained;

    /// <returns>The answer, or null if it was sent already, because it must precede the first delivery.</returns>
    public async Task<Subscribed?> SubscribeAsync(SubscribeRequest request, PeerRef subscriber)
    {
        var known = _open.Values.FirstOrDefault(each => each.Subscriber.Actor.Equals(subscriber.Actor)
            && each.Request.Topic == request.Topic && each.Request.Group == request.Group);
        Failures.Require(known is null || known.Request.GetType() == request.GetType(),
            "The group already exists with a different group type.");
        var subscription = known ?? Open(request, subscriber);
        if (_starting.TryGetValue(subscription.Id, out var starting)) await starting.Task.ConfigureAwait(false);
        return known is null ? null : new(request.Id, subscription.Id);
    }

    public Confirmed Confirm(Confirm request)
    {
        var subscription = Find(request.Subscription);
        subscription.Confirm(request);
        Run(subscription, subscription.Deliver);
        return new(request.Id);
    }

    public async Task<Committed> CommitAsync(Commit request)
    {
        await Find(request.Subscription).CommitAsync().ConfigureAwait(false);
        return new(request.Id);
    }

    public async Task<Unsubscribed> UnsubscribeAsync(Unsubscribe request)
    {
        if (_open.TryGetValue(request.Subscription, out var subscription)) End(subscription, why: null);
        await _closing.GetValueOrDefault(request.Subscription, Task.CompletedTask).ConfigureAwait(false);
        return new(request.Id);
    }

    /// <summary>Handles the peer's answer to an Identify.</summary>
    public void Identified(long number, bool isAlive)
    {
        if (_open.Values.FirstOrDefault(each => each.Number == number) is not { } subscription) return;
        if (isAlive) subscription.Identified();
        else End(subscription, why: null);
    }

    public void Tick(bool isLoggedIn)
    {
        foreach (var subscription in _open.Values.ToList())
        {
            if (isLoggedIn) Run(subscription, subscription.Tick);
            else End(subscription, PeerLogin.Required());
        }
    }

    /// <summary>Stops all deliveries because the broker stops. Returns when they are confirmed, or after the grace period.</summary>
    public Task DrainAsync()
    {
        _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (_open.Count == 0) _drained.SetResult();
        foreach (var subscription in _open.Values.ToList()) EndSoon(subscription, why: null);
        return _drained.Task;
    }

    /// <summary>Returns when all subscribers have left their groups.</summary>
    public Task CloseAsync()
    {
        foreach (var subscription in _open.Values.ToList()) End(subscription, why: null);
        return Task.WhenAll(_closing.Values);
    }

    private Subscription Open(SubscribeRequest request, PeerRef subscriber)
    {
        Failures.Require(PeerPaths.IsLasting(subscriber.Actor), "Send this request using Tell, with the subscribing actor as its sender.");
        Failures.Require(request.Group.Length is > 0 and <= MaxGroupLength,
            $"The group name must be 1 to {MaxGroupLength} characters long.");
        Failures.Require(request.Credit is > 0 and <= SubscribeRequest.MaxCredit,
            $"Credit must be between 1 and {SubscribeRequest.MaxCredit}.");
        Failures.Require(
            request.ConfirmTimeout >= MinConfirmTimeout && request.ConfirmTimeout <= MaxConfirmTimeout,
            "ConfirmTimeout must be between 100 ms and one hour.");
        Failures.Require(
            request is not Subscribe plain || (Enum.IsDefined(plain.Assignor) && Enum.IsDefined(plain.StartAt)),
            "This release does not support the specified Assignor or StartAt value.");
        if (_open.Count + _closing.Count >= MaxSubscriptions)
            throw Failures.Of(
                GatewayError.TooManyRequests, $"A connection can have at most {MaxSubscriptions} subscriptions.", isRetriable: true);
        if (_drained is not null) throw Failures.Of(GatewayError.NetworkException, "The broker is stopping.", isRetriable: true);
        var slot = takeSlot();
        var subscription = new Subscription(NewId(), _numbers++, request, subscriber, SourceFor(request, slot), slot, time, After);
        slot.Revoked.Register(() => inActor(() => EndSoon(subscription, slot.Refusal())));
        _open[subscription.Id] = subscription;
        _starting[subscription.Id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        After(subscription, subscription.JoinedAsync(JoinTimeout), () =>
        {
            subscriber.Send(new Subscribed(request.Id, subscription.Id));
            _starting.Remove(subscription.Id, out var starting);
            starting!.SetResult();
            subscription.Start();
        });
        return subscription;
    }

    private IRecordSource SourceFor(SubscribeRequest request, ReaderSlots.Slot slot)
    {
        try
        {
            return request is Subscribe subscribe ? new ConsumerSource(clients(), subscribe) : new ShareSource(clients(), request);
        }
        catch // No subscription owns the slot yet, so this method releases it. The caller gets the exception.
        {
            slot.Dispose();
            throw;
        }
    }

    private Guid NewId()
    {
        Span<byte> bytes = stackalloc byte[16];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt128LittleEndian(bytes, newId());
        return new(bytes);
    }

    private Subscription Find(Guid id) => _open.GetValueOrDefault(id) ?? throw Unknown();

    private static GatewayException Unknown() =>
        Failures.Of(GatewayError.UnknownSubscription, "The subscription has ended. Its unconfirmed records will be redelivered.");

    private void After(Subscription subscription, Task task, Action next) => task.ContinueWith(
        done => inActor(() => Run(subscription, () =>
        {
            done.GetAwaiter().GetResult();
            next();
        })),
        CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private void Run(Subscription subscription, Action step)
    {
        if (!_open.ContainsKey(subscription.Id)) return;
        try
        {
            step();
        }
        catch (Exception e) // Only this subscription ends, and its subscriber gets the reason.
        {
            var why = explain(e);
            if (subscription.IsDraining || !IsWorthDraining(why)) End(subscription, why);
            else subscription.Drain(why);
        }
        if (subscription.IsDrained) End(subscription, subscription.DrainReason);
    }

    /// <summary>A failure that recurs at the same record would repeat the deliveries before it forever, unless their confirmations are
    /// awaited. But a silent subscriber sends none, and a user without permission can't commit them.</summary>
    private static bool IsWorthDraining(GatewayException why) =>
        why.Error is not (GatewayError.SubscriberSilent or GatewayError.TopicAuthorizationFailed or GatewayError.GroupAuthorizationFailed);

    private void EndSoon(Subscription subscription, GatewayException? why)
    {
        Run(subscription, () => subscription.Drain(why));
        if (_open.ContainsKey(subscription.Id)) After(subscription, Task.Delay(GracePeriod, time), () => End(subscription, why));
    }

    /// <param name="why">The reason, or null if the subscriber needs no message.</param>
    private void End(Subscription subscription, GatewayException? why)
    {
        var id = subscription.Id;
        if (!_open.Remove(id)) return;
        if (_open.Count == 0) _drained?.TrySetResult();
        if (_starting.Remove(id, out var starting)) starting.SetException(why ?? Unknown());
        _closing[id] = subscription.CloseAsync(starting is null ? why : null);
        _closing[id].ContinueWith(
            closed =>
            {
                if (closed.Exception is { } cause) explain(cause); // This call logs an unexpected failure.
                inActor(() => _closing.Remove(id));
            },
            TaskScheduler.Default);
    }
}
