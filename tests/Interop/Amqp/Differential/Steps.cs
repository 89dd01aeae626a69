namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>The fields of the client's methods.</summary>
internal static class Steps
{
    private const short Reserved = 0;
    private const bool NoWait = false;
    public const string FirstTag = "c";

    public static Step Open(Place at) => new(at, Method.ChannelOpen, new { Reserved = "" });

    public static Step Close(Place at) =>
        new(at, at.Channel == 0 ? Method.ConnectionClose : Method.ChannelClose, new { code = (short)200, text = "", method = 0 });

    public static Step Confirm(Place at) => new(at, Method.ConfirmSelect, new { NoWait });

    public static Step Select(Place at) => new(at, Method.TxSelect, new());

    public static Step Commit(Place at) => new(at, Method.TxCommit, new());

    public static Step Rollback(Place at) => new(at, Method.TxRollback, new());

    public static Step DeclareExchange(Place at, string exchange, ExchangeShape s, bool passive = false) => new(
        at, Method.ExchangeDeclare, new { Reserved, exchange, s.Type, passive, s.Durable, s.AutoDelete, s.Internal, NoWait, s.Arguments });

    public static Step DeleteExchange(Place at, string exchange, bool ifUnused) =>
        new(at, Method.ExchangeDelete, new { Reserved, exchange, ifUnused, NoWait });

    public static Step DeclareQueue(Place at, string queue, QueueShape s, bool passive = false) =>
        new(at, Method.QueueDeclare, new { Reserved, queue, passive, s.Durable, s.Exclusive, s.AutoDelete, NoWait, s.Arguments });

    public static Step DeleteQueue(Place at, string queue, bool ifUnused, bool ifEmpty) =>
        new(at, Method.QueueDelete, new { Reserved, queue, ifUnused, ifEmpty, NoWait });

    public static Step Purge(Place at, string queue) => new(at, Method.QueuePurge, new { Reserved, queue, NoWait });

    public static Step Bind(Place at, Binding b) =>
        new(at, b.ToQueue ? Method.QueueBind : Method.ExchangeBind, new { Reserved, b.Target, b.Source, b.Key, NoWait, b.Arguments });

    public static Step Unbind(Place at, Binding b) => b.ToQueue
        ? new(at, Method.QueueUnbind, new { Reserved, b.Target, b.Source, b.Key, b.Arguments })
        : Bind(at, b) with { Method = Method.ExchangeUnbind };

    public static Step Publish(Place at, string exchange, string key, bool mandatory, Content content, bool immediate = false) =>
        new(at, Method.BasicPublish, new { Reserved, exchange, key, mandatory, immediate }, content);

    public static Step Get(Place at, string queue, bool noAck) => new(at, Method.BasicGet, new { Reserved, queue, noAck });

    public static Step Consume(Place at, string queue, bool noAck, bool exclusive, Table arguments, string consumer = FirstTag) =>
        new(at, Method.BasicConsume, new { Reserved, queue, consumer, noLocal = false, noAck, exclusive, NoWait, arguments });

    public static Step Cancel(Place at, string consumer = FirstTag) => new(at, Method.BasicCancel, new { consumer, NoWait });

    public static Step Qos(Place at, short count, bool global, int bytes = 0) => new(at, Method.BasicQos, new { bytes, count, global });

    public static Step Ack(Place at, long tag, bool multiple) => new(at, Method.BasicAck, new { tag, multiple });

    public static Step Nack(Place at, long tag, bool multiple, bool requeue) => new(at, Method.BasicNack, new { tag, multiple, requeue });

    public static Step Reject(Place at, long tag, bool requeue) => new(at, Method.BasicReject, new { tag, requeue });

    public static Step Recover(Place at, bool requeue) => new(at, Method.BasicRecover, new { requeue });
}

internal sealed record QueueShape(bool Durable = false, bool Exclusive = false, bool AutoDelete = false)
{
    public Table Arguments { get; init; } = [];
}

internal sealed record ExchangeShape(string Type, bool Durable = false, bool AutoDelete = false, bool Internal = false)
{
    public Table Arguments { get; init; } = [];
}

internal sealed record Binding(bool ToQueue, string Target, string Source, string Key, Table Arguments);
