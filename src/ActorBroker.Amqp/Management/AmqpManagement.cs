using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Topology;
using ActorBroker.Amqp.Wire;
using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Queues;
using ActorBroker.Security;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Management;

/// <summary>Serves the admin APIs for queues. A request sees the queues through a <see cref="VirtualHost"/> with its client's permissions,
/// as a channel does.</summary>
internal sealed class AmqpManagement(AmqpServer server) : IQueueFrontEnd
{
    /// <summary>A request ends after this time, which is below the default <c>request.timeout.ms</c> of clients.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    /// <summary>A scan may need twice this time and some seconds, which must be less than <see cref="Timeout"/>.</summary>
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(8);

    private LocalQueues Queues => server.Queues;

    /// <summary>In AMQP, an empty name stands for a generated name or for the channel's last queue.</summary>
    public static string CheckName(string label) =>
        label.Length > 0 ? JsonFields.CheckShort(label, "the name") : throw ReplyCode.PreconditionFailed.Because("the name is empty");

    public async Task<AlterTopologyResponse> AlterAsync(AlterTopologyRequest request, RequestContext context)
    {
        if (request.Changes.Length > AlterTopologyRequest.MaxChanges)
            return new(ErrorCode.InvalidRequest, $"A request can contain at most {AlterTopologyRequest.MaxChanges} changes.", []);
        var changes = Array.ConvertAll(request.Changes, Func<Step> (change) =>
            () => TopologySteps.First(change, HostOf(change.VirtualHost, context), context.Principal.Name, server.Parts));
        var results = new Promise<AlterTopologyResponse.Result[]>(server.Parts.Environment.Pool);
        server.Parts.System.ActorSystem.ActorOf(Props.Create<TopologyActor>(Queues, context, changes, results));
        return new(ErrorCode.None, null, await results.Task.ConfigureAwait(false));
    }

    public async Task<PublishMessageResponse> PublishAsync(PublishMessageRequest request, RequestContext context)
    {
        try
        {
            var response = new Promise<PublishMessageResponse>(server.Parts.Environment.Pool);
            server.Parts.System.ActorSystem.ActorOf(Props.Create<PublishActor>(Queues, Prepare(request, context), response));
            return await response.Task.ConfigureAwait(false);
        }
        catch (Exception e) when (AmqpException.Of(e) is { } error)
        {
            return new(error.KafkaCode(), error.Message, IsRouted: false);
        }
    }

    public async Task<TakeMessagesResponse> TakeAsync(TakeMessagesRequest request, RequestContext context)
    {
        try
        {
            if (request.MaxMessages <= 0) throw ReplyCode.PreconditionFailed.Because("the count must be positive");
            var host = HostOf(request.VirtualHost, context);
            var queue = host.QueueToRead(CheckName(request.Queue));
            return request.Mode is TakeMode.Move
                ? await MoveAsync(request, host, queue, context).ConfigureAwait(false)
                : await PeekAsync(request, host, queue, context).ConfigureAwait(false);
        }
        catch (Exception e) when (AmqpException.Of(e) is { } error)
        {
            return TakeMessagesResponse.Failed(error.KafkaCode(), error.Message);
        }
    }

    /// <summary>The request owns no exclusive queue.</summary>
    private VirtualHost HostOf(string name, RequestContext context)
    {
        JsonFields.CheckShort(name, "the virtual host name");
        if (name.Length == 0 || (server.Limits.Hosts.Length > 0 && !server.Limits.Hosts.Contains(name)))
            throw ReplyCode.NotFound.Because($"vhost '{name}' not found");
        return new(name, owner: "", context.Principal.Name, context.Permissions, () => Queues.Image);
    }

    private Func<QueuePublisher, bool> Prepare(PublishMessageRequest request, RequestContext context)
    {
        var host = HostOf(request.VirtualHost, context);
        var publish = new BasicPublish(
            JsonFields.CheckShort(request.Exchange, "the exchange name"),
            JsonFields.CheckShort(request.RoutingKey, "the routing key"));
        if (request.Body.Length > server.Limits.MessageBytes)
            throw ReplyCode.PreconditionFailed.Because(
                $"message size {request.Body.Length} is larger than configured max size {server.Limits.MessageBytes}");
        var exchange = publish.Exchange.Length == 0 ? null : host.ExchangeToPublish(publish.Exchange, host.NameOf(publish.Exchange));
        using var records = new RecordMaker(context.Principal.Name, host.Name);
        var nowMs = server.Parts.Environment.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var record = records.Make(publish, JsonFields.ToProperties(request.Properties), request.Body, nowMs, replyAddress: null);
        var keys = records.Keys.ToArray();
        if (exchange is null) host.CheckWrites(keys);
        if (context.Quotas is { } quotas) context.ThrottleFor(quotas.Produced(record.MaxBytes));
        return publisher =>
        {
            var isRouted = publisher.Publish(host.Name, exchange, keys, record, ticket: 0);
            // The connection waits for the response, so the actor is the only user of its context.
            if (context.Quotas is { } copyQuotas) context.ThrottleFor(copyQuotas.Produced(publisher.TakeCopyBytes()));
            return isRouted;
        };
    }

    private async Task<TakeMessagesResponse> MoveAsync(
        TakeMessagesRequest request, VirtualHost host, QueueImage queue, RequestContext context)
    {
        var resource = Resource.Queue(CheckName(request.Target));
        host.Check(Permission.WriteTopic, resource);
        var target = host.FindQueue(resource.Label) ?? throw host.NotFound(resource);
        if (target.Id == queue.Id) throw ReplyCode.PreconditionFailed.Because("the source and the target are the same queue");
        var move = new QueueMove(target.Name, request.MaxMessages);
        var result = await Queues.ScanAsync(queue, move, ScanTimeout).ConfigureAwait(false);
        if (context.Quotas is { } quotas) context.ThrottleFor(quotas.Produced(result.PublishedBytes));
        var response = !result.Result.IsOk ? TakeMessagesResponse.Failed(result.Result.Error, result.Result.Message)
            : move.Failure is null ? new(ErrorCode.None, null, move.Ready ?? 0, move.Moved, [])
            : new TakeMessagesResponse(
                ErrorCode.PolicyViolation, $"{host.Describe(resource)} did not accept a message: {move.Failure}", move.Ready ?? 0,
                move.Moved, []);
        var what = $"move of {response.Moved} messages from {host.Describe(Resource.Queue(queue.Label))} to queue '{target.Label}'";
        AuditLog.Changed(context, what, response.ErrorCode);
        return response;
    }

    private async Task<TakeMessagesResponse> PeekAsync(
        TakeMessagesRequest request, VirtualHost host, QueueImage queue, RequestContext context)
    {
        var peek = new QueuePeek(request.MaxMessages, request.Mode switch
        {
            TakeMode.Peek => Settlement.Unsent,
            TakeMode.Acknowledge => Settlement.Accept,
            TakeMode.Reject => Settlement.Reject,
            _ => throw ReplyCode.NotImplemented.Because($"unknown mode {request.Mode}"),
        });
        var result = (await Queues.ScanAsync(queue, peek, ScanTimeout).ConfigureAwait(false)).Result;
        if (request.Mode is not TakeMode.Peek)
            AuditLog.Changed(
                context, $"removal of {peek.Messages.Count} messages from {host.Describe(Resource.Queue(queue.Label))}", result.Error);
        if (!result.IsOk) return TakeMessagesResponse.Failed(result.Error, result.Message);
        if (context.Quotas is { } quotas) context.ThrottleFor(quotas.Fetched(peek.Messages.Sum(each => (long)each.Record.MaxBytes)));
        return new(ErrorCode.None, null, peek.Ready ?? 0, Moved: 0, Describe(peek, queue, Math.Max(request.MaxBodyBytes, 0)));
    }

    private static TakeMessagesResponse.Message[] Describe(QueuePeek peek, QueueImage queue, int maxBodyBytes)
    {
        using var content = new ContentWriter(Frame.MaxBytes);
        var countsReturns = QueueArguments.CountsReturns(queue);
        List<TakeMessagesResponse.Message> messages = [];
        foreach (var (message, record) in peek.Messages)
        {
            var view = record.View;
            var properties = JsonFields.FromProperties(content.PropertiesOf(view, countsReturns ? message.Returns : 0));
            var body = view.Value[..Math.Min(view.Value.Length, maxBodyBytes)].ToArray();
            messages.Add(new(content.Exchange, content.Key, message.IsRedelivered, view.TimestampMs, properties, view.Value.Length, body));
        }

        return [.. messages];
    }
}
