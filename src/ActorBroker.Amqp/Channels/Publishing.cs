using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Controller;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Queues;
using ActorBroker.Threads;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Channels;

/// <summary>Checks the messages of a channel, passes them to the queues, and answers with returns and confirms.</summary>
internal sealed class Publishing : IDisposable
{
    private const int OverheadBytes = 128;

    private readonly ChannelState _channel;
    private readonly QueuePublisher _publisher;
    private readonly RecordMaker _records;
    private readonly Action<Method> _send;
    private Confirms? _confirms;

    /// <summary>Most publishes repeat the last method, which then needs neither decoding nor new names.</summary>
    private (byte[] Encoded, BasicPublish Method, string Name) _last = ([], new("", ""), "");

    private long _pending;
    private long _reportedBytes;
    private long _uncounted;

    /// <summary>True while a queue has no memory for this channel's next message.</summary>
    private bool _isBlocked;

    public Publishing(ChannelState channel)
    {
        _channel = channel;
        _send = channel.Out.Send;
        _records = new(channel.Session.User.Name, channel.Host.Name);
        _publisher = new(channel.Server.Queues, channel.Self, Published) { Memory = channel.Session.Memory.Requests };
    }

    public bool IsIdle => _publisher.IsIdle;

    /// <summary>A message for many queues needs more memory than its frames, so the connection's back-pressure is not enough.</summary>
    public bool IsFull => _publisher.PendingBytes > ConnectionLimits.BacklogBytes;

    public bool HasConfirms => _confirms is not null;

    /// <summary>The channel must be idle, because earlier messages have no tags.</summary>
    public void SelectConfirms() => _confirms ??= new();

    /// <param name="replyAddress">The channel's address, or null if the channel consumes no direct replies.</param>
    public void Publish(in Command command, string? replyAddress)
    {
        var host = _channel.Host;
        var server = _channel.Server;
        if (!command.Method.SequenceEqual(_last.Encoded) && Read(command.Method) is BasicPublish read)
            _last = (command.Method.ToArray(), read, read.Exchange == _last.Method.Exchange ? _last.Name : host.NameOf(read.Exchange));
        var publish = _last.Method;
        if (publish.Immediate) throw ReplyCode.NotImplemented.Because("immediate=true");
        if (command.BodySize > (ulong)command.Body.Length)
            throw ReplyCode.PreconditionFailed.Because(
                $"message size {command.BodySize} is larger than configured max size {server.Limits.MessageBytes}");
        var exchange = publish.Exchange.Length == 0 ? null : host.ExchangeToPublish(publish.Exchange, _last.Name);
        var nowMs = server.Parts.Environment.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var record = _records.Make(publish, command.Properties, command.Body, nowMs, replyAddress);
        if (exchange is null) host.CheckWrites(_records.Keys);

        var route = _publisher.RouteOf(host.Name, exchange, _records.Keys, record);
        if (_channel.Transaction is { } transaction) Defer(transaction, publish, route, record, command.Properties);
        else Send(publish, route, record, command.Properties);
    }

    public void Receive(ISignal signal)
    {
        _publisher.Receive(signal);
        FlushConfirms();
    }

    /// <inheritdoc cref="QueuePublisher.TakeCopyBytes"/>
    public long TakeCopyBytes() => _publisher.TakeCopyBytes();

    public void FlushConfirms() => _confirms?.Flush(_send);

    public void Flush()
    {
        _publisher.Flush();
        FlushConfirms();
        SetBlocked(_publisher.BlockedTargets > 0);
        var bytes = _publisher.PendingBytes + (_pending * OverheadBytes);
        _channel.Out.AddBacklog(bytes - _reportedBytes);
        if (_uncounted > 0) _channel.Server.Counts.Add(Counted.Published, _uncounted);
        _reportedBytes = bytes;
        _uncounted = 0;
    }

    public void Dispose()
    {
        SetBlocked(false);
        _publisher.Dispose();
        _records.Dispose();
    }

    /// <summary>As in RabbitMQ, a message of a transaction is routed when it is published, and is sent or returned at the commit.</summary>
    private void Defer(Transaction transaction, BasicPublish publish, Route found, RecordCopy record, ReadOnlySpan<byte> properties)
    {
        var route = found with { Targets = [.. found.Targets] };
        var returned = publish.Mandatory && route.Targets.Count == 0 ? properties.ToArray() : [];
        var bytes = record.MaxBytes + returned.Length + ((route.Targets.Count + 4L) * OverheadBytes);
        transaction.Add(() => Send(publish, route, record, returned), bytes);
    }

    private void Send(BasicPublish publish, in Route route, RecordCopy record, ReadOnlySpan<byte> properties)
    {
        var tag = _confirms?.Begin() ?? 0;
        _pending++;
        _uncounted++;
        if (_publisher.Publish(route, record, tag)) return;
        _channel.Server.Counts.Add(Counted.Unroutable);
        if (publish.Mandatory)
            _channel.Out.Send(
                new BasicReturn((ushort)ReplyCode.NoRoute, "NO_ROUTE", publish.Exchange, publish.Key), properties, record.View.Value);
        Published(tag, ApiResult.Ok);
    }

    private void SetBlocked(bool isBlocked)
    {
        if (isBlocked != _isBlocked) _channel.Session.AddBlockedChannels(isBlocked ? 1 : -1);
        _isBlocked = isBlocked;
    }

    private void Published(long tag, ApiResult result)
    {
        _pending--;
        _confirms?.End(tag, result.IsOk);
        if (result.IsOk) return;
        _channel.Server.Counts.Add(Counted.Refused);
        if (_channel.Transaction is { } transaction)
            transaction.Failure ??= ReplyCode.PreconditionFailed.Because($"partial tx completion: {result.Message}");
        // Without confirms, only the channel's end can tell the client. A full queue drops the message in silence, as in RabbitMQ.
        else if (_confirms is null && result.Error != ErrorCode.PolicyViolation)
            _channel.Fail(ReplyCode.PreconditionFailed.Because(result.Message ?? $"{result.Error}"), BasicPublish.Number);
    }
}
