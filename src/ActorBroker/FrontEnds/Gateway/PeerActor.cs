using System.Buffers.Binary;
using ActorBroker.Gateway.Remoting;
using ActorBroker.Gateway.Requests;
using ActorBroker.Gateway.Subscriptions;
using ActorBroker.Messages;
using ActorBroker.Messages.Wire;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>
/// Handles one connection's requests, and owns its authentication state and subscriptions. It stops when the connection closes, and closes
/// the connection if it fails.
/// </summary>
internal sealed class PeerActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly GatewayParts _parts;
    private readonly Peer _peer;
    private readonly PeerLogin _login;

    /// <summary>The request handlers and subscriptions. They are null until the first request that needs the peer's user.</summary>
    private (PeerRequests Requests, PeerSubscriptions Subscriptions)? _work;

    public PeerActor(GatewayParts parts, Peer peer)
    {
        _parts = parts;
        _peer = peer;
        _login = new(parts, peer);
        Receive<Encoded>(Handle);
        Receive<Continuation>(continuation => continuation.Run());
        Receive<BrokerStopping>(_ => StopAfterDraining());
        Receive<Tick>(_ => _work?.Subscriptions.Tick(_login.IsValid));
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    public static Props Props(GatewayParts parts, Peer peer) => Akka.Actor.Props.Create(() => new PeerActor(parts, peer));

    protected override void PostStop()
    {
        _peer.Link.Close(null);
        var closing = _work is var (requests, subscriptions)
            ? Task.WhenAll(subscriptions.CloseAsync(), requests.DisposeAsync().AsTask())
            : Task.CompletedTask;
        closing.ContinueWith(
            closed =>
            {
                if (closed.Exception is { } cause) _parts.ReportFailure(_peer.Address, cause);
                _peer.Done.SetResult();
            },
            TaskScheduler.Default);
    }

    private void StopAfterDraining()
    {
        var drained = _work?.Subscriptions.DrainAsync() ?? Task.CompletedTask;
        _ = drained.PipeTo(Self, success: () => PoisonPill.Instance);
    }

    private void Handle(Encoded message)
    {
        var sender = new PeerRef(_peer.Link, Sender, Frames.MinBytes);
        if (message.Manifest.StartsWith('!'))
        {
            HandleNotice(message, sender);
            _peer.Link.Release(message.Cost);
            return;
        }
        Request request;
        try
        {
            request = MessageCodec.ReadRequest(message.Manifest, message.Bytes, out var frameBytes);
            sender = sender with { FrameBytes = frameBytes };
        }
        catch (GatewayException e)
        {
            sender.Refuse(e.RequestId, e);
            _peer.Link.Release(message.Cost);
            return;
        }
        var cost = request is Produce produce ? message.CostAs(produce) : message.Cost;
        _peer.Link.Release(message.Cost - cost);
        // The mailbox waits for a login, so that the peer's later requests run as the logged-in user.
        if (request is Login or LoginWithToken) RunTask(() => AnswerAsync(request, sender, cost));
        else _ = AnswerAsync(request, sender, cost);
    }

    private void HandleNotice(Encoded notice, PeerRef sender)
    {
        // These peers may lack the package with GatewayException.
        if (notice.Is(Encoded.Foreign))
            sender.Tell(new Status.Failure(new InvalidOperationException(
                "The gateway accepts only requests from the ActorBroker.Messages package. Register their serializer in the sender's actor "
                + "system: config.WithFallback(GatewaySerializer.Config).")));
        else if (notice.Is(Encoded.Misdirected))
            sender.Tell(new Status.Failure(new InvalidOperationException("The broker exposes only the /user/gateway actor.")));
        else if (notice.Is(Encoded.Closed)) Context.Stop(Self);
        else _work?.Subscriptions.Identified(BinaryPrimitives.ReadInt64LittleEndian(notice.Bytes), notice.Is(Encoded.Alive));
    }

    /// <summary>Starts the request on the actor's thread. It uses no state of the actor after its first wait.</summary>
    private async Task AnswerAsync(Request request, PeerRef sender, int cost)
    {
        try
        {
            if (await Start(request, sender).ConfigureAwait(false) is { } answer) sender.Send(answer);
        }
        catch (Exception e) // Each request gets an answer.
        {
            sender.Refuse(request.Id, Explain(e));
        }
        _peer.Link.Release(cost);
    }

    /// <returns>The answer, or null if it was sent already.</returns>
    private async ValueTask<Response?> Start(Request request, PeerRef sender)
    {
        if (request is Login login) return await _login.LogInAsync(login.Id, login.User, login.Password).ConfigureAwait(false);
        if (request is LoginWithToken token) return await _login.LogInAsync(token.Id, user: null, token.Token).ConfigureAwait(false);
        if (!_login.IsValid) throw PeerLogin.Required();
        if (TopicOf(request) is { } topic && TopicNames.Problem(topic) is { } problem)
            throw Failures.Of(GatewayError.InvalidTopic, problem);
        var (requests, subscriptions) = _work ??= StartWork();
        return request switch
        {
            Confirm confirm => subscriptions.Confirm(confirm),
            Produce produce => await requests.ProduceAsync(produce).ConfigureAwait(false),
            Fetch fetch => await requests.FetchAsync(fetch, sender).ConfigureAwait(false),
            SubscribeRequest subscribe => await subscriptions.SubscribeAsync(subscribe, sender).ConfigureAwait(false),
            Commit commit => await subscriptions.CommitAsync(commit).ConfigureAwait(false),
            Unsubscribe unsubscribe => await subscriptions.UnsubscribeAsync(unsubscribe).ConfigureAwait(false),
            InitProducer init => await requests.InitProducerAsync(init).ConfigureAwait(false),
            CreateTopic create => await requests.CreateAsync(create).ConfigureAwait(false),
            DescribeTopic describe => await requests.DescribeAsync(describe).ConfigureAwait(false),
            _ => throw new NotSupportedException($"The gateway has no handler for {request.GetType().Name}."),
        };
    }

    private static string? TopicOf(Request request) => request switch
    {
        Produce produce => produce.Topic,
        Fetch fetch => fetch.Topic,
        SubscribeRequest subscribe => subscribe.Topic,
        CreateTopic create => create.Topic,
        DescribeTopic describe => describe.Topic,
        _ => null,
    };

    private (PeerRequests, PeerSubscriptions) StartWork()
    {
        var self = Self;
        var host = AddressText.Of(_peer.Address.Address);
        var clients = _parts.Clients.For(_login.User, host, _peer.System, _peer.Status.CountThrottled);
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);
        var tenant = _login.User is { } user ? $"User:{user}" : host;
        return (
            new(clients, TakeSlot, _parts.Outcomes, tenant),
            new(clients, TakeSlot, _parts.Time, _parts.Environment.NewId, InActor, Explain));

        ReaderSlots.Slot TakeSlot() => _parts.Readers.Take(tenant);

        void InActor(Action run) => self.Tell(new Continuation(run), ActorRefs.NoSender);
    }

    private GatewayException Explain(Exception cause)
    {
        if (Failures.From(cause) is { } known) return known;
        _parts.ReportFailure(_peer.Address, cause);
        return Failures.Of(GatewayError.UnknownServerError, "Internal gateway error. See the broker log for details.");
    }

    /// <summary>The actor waits briefly for confirmations that are in flight, and then closes its connection.</summary>
    public sealed record BrokerStopping : INoSerializationVerificationNeeded;

    private sealed record Tick : INoSerializationVerificationNeeded;

    /// <summary>Work of a subscription that continues after a task has ended.</summary>
    private sealed record Continuation(Action Run) : INoSerializationVerificationNeeded;
}
