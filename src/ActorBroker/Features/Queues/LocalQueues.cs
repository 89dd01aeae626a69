using System.Collections.Concurrent;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;
using ActorBroker.DeadLetters;
using ActorBroker.Diagnostics;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Threads;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Queues;

/// <summary>A broker's way to all queues of the cluster, for any protocol: it changes queues and routes, and carries the messages between
/// queues and their clients (<see cref="QueueClient"/>, <see cref="QueuePublisher"/>). It checks no permissions. Thread-safe.</summary>
internal sealed class LocalQueues(
    BrokerParts parts, IController controller, InternalTopicCreation internalTopics, DeadLetterEnvironment deadLetters)
{
    /// <summary>Limits the deletions in flight for one connection, because they would time out while they wait for their turn.</summary>
    private const int ConcurrentDeletions = 128;

    /// <summary>The attempts for a new route. Together they outlast the time for which a hanging disk delays a broker's metadata.</summary>
    private const int RouteSpreadAttempts = 5;

    private static readonly TimeSpan ControllerTimeout = TimeSpan.FromSeconds(15);

    /// <summary>How long one attempt waits for another broker to apply a change.</summary>
    private static readonly TimeSpan SpreadTimeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<TopicId, IActorRef> _receivers = new();

    /// <summary>The temporary queues that this process has declared, and has not asked to delete.</summary>
    private readonly ConcurrentDictionary<TopicId, bool> _wanted = new();

    /// <summary>One connection failure can break thousands of sessions.</summary>
    private readonly RepeatedEvent _sessionFailures = new(parts.Environment.ClientTime);
    private volatile QueueActors? _actors;
    private int _lostQueues;

    public BrokerParts Parts => parts;

    public DeadLetterEnvironment DeadLetters => deadLetters;

    public BrokerId Self => parts.Options.Id;

    public MetadataImage Image => parts.Metadata.Current;

    public MemoryPool Memory => parts.Memory[MemoryUse.Queues];

    public QueueGauges Gauges { get; } = new(parts);

    /// <summary>The listeners that serve the admin APIs. They add themselves one after the other while the broker starts.</summary>
    public IQueueFrontEnd[] FrontEnds { get; set; } = [];

    public ILogger Log { get; } = parts.LogOf<LocalQueues>();

    /// <summary>Limits the log lines of all publishers about targets that accept no messages.</summary>
    public RepeatedEvent Stalls { get; } = new(parts.Environment.ClientTime);

    /// <summary>The temporary queues that the controller has deleted because it has fenced this broker. When the number grows, a listener
    /// must close its connections, because clients declare their queues again only after they have reconnected.</summary>
    public int LostQueues => Volatile.Read(ref _lostQueues);

    /// <summary><see cref="QueuesModule"/> sets the actors when it starts them.</summary>
    public void Use(QueueActors actors) => _actors = actors;

    /// <summary>Changes a queue, an exchange or a binding. The task ends when the other brokers have the change too, because a client may
    /// publish there at once: the answer to a request often goes to a queue that is a moment old.</summary>
    /// <param name="source">The client that asks for the change. By default, a deletion counts for the queue's user and owner.</param>
    /// <returns><see cref="ErrorCode.RequestTimedOut"/> if the outcome is unknown.</returns>
    public async Task<ApiResult> ChangeAsync(ControllerCommand.ChangeRoutes command, TimeSpan? timeout = null, CommandSource? source = null)
    {
        var temporary = command is ControllerCommand.DeclareQueue { Queue: { IsDurable: false } queue } ? queue : null;
        if (temporary is not null) _wanted[temporary.Id] = true;
        if (command is ControllerCommand.DeleteQueue deletion) _wanted.TryRemove(deletion.Id, out _);
        try
        {
            if (command is ControllerCommand.DeclareQueue { Queue.IsDurable: true })
            {
                await internalTopics.EnsureAsync(TopicImage.ShareGroupState).ConfigureAwait(false);
                if (Image.Topic(TopicImage.ShareGroupState) is null)
                    return new(ErrorCode.RequestTimedOut, $"Topic '{TopicImage.ShareGroupState}' can't be created at this time.");
            }

            source ??= DefaultSourceOf(command);
            var answer = (RoutesResponse)await controller.AskAsync(command, timeout ?? ControllerTimeout, source).ConfigureAwait(false);
            return await SpreadAsync(command, answer.Result).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            return new(ErrorCode.RequestTimedOut, e.Message);
        }
        finally
        {
            if (temporary is not null && QueuePlace.Of(temporary, Image) is null) _wanted.TryRemove(temporary.Id, out _);
        }
    }

    /// <summary>Waits until the other serving brokers have a change that this broker has published.</summary>
    /// <param name="result">The controller's response to the command.</param>
    /// <returns>The result for the client.</returns>
    public async Task<ApiResult> SpreadAsync(ControllerCommand command, ApiResult result)
    {
        if (!result.IsOk) return result;
        // A broker that lacks a new route would route confirmed messages without it.
        var addsRoute = command is ControllerCommand.Bind or ControllerCommand.DeclareQueue;
        var image = Image;
        var reached = await Task.WhenAll(image.ServingBrokers.Where(broker => broker.Id != Self)
            .Select(broker => AwaitImageAsync(broker.Id, image.Version, addsRoute ? RouteSpreadAttempts : 1))).ConfigureAwait(false);
        return addsRoute && reached.Contains(false)
            ? new(ErrorCode.RequestTimedOut, "The change is stored, but a broker has not applied it yet.")
            : result;
    }

    /// <summary>Runs a scan, which the caller may read when the task has ended.</summary>
    /// <inheritdoc cref="ScanActor.Props"/>
    public Task<ScanActor.Completed> ScanAsync(QueueImage queue, IQueueScan scan, TimeSpan timeout)
    {
        var result = new Promise<ScanActor.Completed>(parts.Environment.Pool);
        parts.System.ActorSystem.ActorOf(ScanActor.Props(queue, scan, timeout, this, result));
        return result.Task;
    }

    /// <summary>Deletes the exclusive queues of a connection. It stops after a failure, so the caller must retry while queues are
    /// left.</summary>
    public async Task DeleteExclusiveAsync(string owner)
    {
        var routes = Image.Routes;
        if (!routes.ExclusiveQueues.TryGetValue(owner, out var names)) return;
        foreach (var some in names.Chunk(ConcurrentDeletions))
        {
            var deletions = some.Select(name => ChangeAsync(new ControllerCommand.DeleteQueue(name, routes.Queues[name].Id)));
            var results = await Task.WhenAll(deletions).ConfigureAwait(false);
            if (!Array.TrueForAll(results, static result => result.IsOk)) return;
        }
    }

    /// <summary>A temporary queue of this broker has left the metadata.</summary>
    public void Removed(TopicId queue)
    {
        if (_wanted.TryRemove(queue, out _)) Interlocked.Increment(ref _lostQueues);
    }

    public QueueAddress Register(TopicId id, IActorRef receiver)
    {
        _receivers[id] = receiver;
        return new(Self, id);
    }

    /// <summary>Has no effect if the queue's next actor has registered already.</summary>
    public void Unregister(TopicId id, IActorRef receiver) => _receivers.TryRemove(new(id, receiver));

    /// <summary>False if the address certainly has no receiver.</summary>
    public bool MayExist(QueueAddress to) => to.Broker == Self ? _receivers.ContainsKey(to.Id) : Image.IsServing(to.Broker);

    /// <summary>Delivers a letter. If its receiver has not started yet, the receiver's parent starts it, or refuses the letter.</summary>
    public void Send(QueueEnvelope envelope)
    {
        var receiver = envelope.To.Broker != Self ? _actors?.Remote
            : _receivers.GetValueOrDefault(envelope.To.Id) ?? (Image.Topic(envelope.To.Id) is null ? _actors?.Temporary : _actors?.Durable);
        receiver?.Tell(envelope, ActorRefs.NoSender);
    }

    public void Refuse(QueueEnvelope envelope)
    {
        if (envelope.Message.Refusal() is { } refusal) Send(new(envelope.To, envelope.From, refusal));
    }

    public void Report(QueueImage queue, SessionFailure failure)
    {
        if (_sessionFailures.Occurred(out var count)) Queues.Log.SessionFailed(Log, queue.DisplayName(), failure, count);
    }

    private CommandSource DefaultSourceOf(ControllerCommand command) =>
        command is ControllerCommand.DeleteQueue deletion && Image.Queue(deletion.Name) is { } queue
            ? new(queue.User, queue.Owner)
            : CommandSource.None;

    /// <returns>False if the broker still serves clients, and has not applied the image.</returns>
    private async Task<bool> AwaitImageAsync(BrokerId broker, long version, int attempts)
    {
        // A fenced broker has lost its lease, so its channels accept no messages.
        for (; Image.IsServing(broker) && _actors?.RemoteAt(broker) is { } remote; attempts--)
        {
            if (attempts == 0) return false;
            Task reached = remote.Ask<RemoteQueues.ImageReached>(new RemoteQueues.AwaitImage(version), SpreadTimeout);
            await reached.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reached.IsCompletedSuccessfully) break;
        }
        return true;
    }
}

/// <param name="RemoteAt">Returns the <see cref="RemoteQueues"/> of another broker, or null if its node is not known.</param>
internal sealed record QueueActors(IActorRef Durable, IActorRef Temporary, IActorRef Remote, Func<BrokerId, ICanTell?> RemoteAt);
