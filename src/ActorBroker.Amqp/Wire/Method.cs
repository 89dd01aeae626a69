using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Wire;

/// <summary>The methods of AMQP 0-9-1 with RabbitMQ's extensions. The generator derives each record from this type, and writes its codec
/// and its constant <c>Number</c>.</summary>
/// <remarks>The fields are in the order of the wire. A <c>string</c> is a short string, and a <c>byte[]</c> is a long string.</remarks>
[MethodFamily]
internal abstract partial record Method
{
    /// <summary>The number of the class in the upper half, and the number of the method in the lower half.</summary>
    public abstract int Id { get; }

    /// <exception cref="AmqpException">The method is unknown.</exception>
    /// <exception cref="WireException">The fields are malformed.</exception>
    public static Method Read(ReadOnlySpan<byte> payload)
    {
        var wire = new WireReader(payload);
        var id = wire.Int32();
        var method = Read(id, ref wire) ?? throw ReplyCode.NotImplemented.Because($"method {id & 0xFFFF} of class {id >>> 16}");
        return wire.Remaining == 0 ? method : throw new WireException(
            $"Found {wire.Remaining} unexpected bytes after the last method field.");
    }

    public abstract void WriteFields(WireWriter wire);

    private static partial Method? Read(int id, ref WireReader wire);

    [Id(10, 10)] public sealed partial record ConnectionStart(byte Major, byte Minor, FieldTable Server, byte[] Mechanisms, byte[] Locales);
    [Id(10, 11)] public sealed partial record ConnectionStartOk(FieldTable Client, string Mechanism, byte[] Response, string Locale);
    [Id(10, 30)] public sealed partial record ConnectionTune(ushort ChannelMax, int FrameMax, ushort Heartbeat);
    [Id(10, 31)] public sealed partial record ConnectionTuneOk(ushort ChannelMax, int FrameMax, ushort Heartbeat);
    [Id(10, 40)] public sealed partial record ConnectionOpen(string Host, string Capabilities = "", bool Insist = false);
    [Id(10, 41)] public sealed partial record ConnectionOpenOk(string KnownHosts = "");
    [Id(10, 50)] public sealed partial record ConnectionClose(ushort Code = 200, string Text = "", int Cause = 0);
    [Id(10, 51)] public sealed partial record ConnectionCloseOk;
    [Id(10, 60)] public sealed partial record ConnectionBlocked(string Reason);
    [Id(10, 61)] public sealed partial record ConnectionUnblocked;
    [Id(10, 70)] public sealed partial record ConnectionUpdateSecret(byte[] Secret, string Reason = "");
    [Id(10, 71)] public sealed partial record ConnectionUpdateSecretOk;

    [Id(20, 10)] public sealed partial record ChannelOpen(string OutOfBand = "");
    [Id(20, 11)] public sealed partial record ChannelOpenOk(byte[] ChannelId);
    [Id(20, 20)] public sealed partial record ChannelFlow(bool Active);
    [Id(20, 21)] public sealed partial record ChannelFlowOk(bool Active);
    [Id(20, 40)] public sealed partial record ChannelClose(ushort Code = 200, string Text = "", int Cause = 0);
    [Id(20, 41)] public sealed partial record ChannelCloseOk;

    [Id(40, 10, Reserved = true)]
    public sealed partial record ExchangeDeclare(
        string Exchange, string Type, bool Passive = false, bool Durable = false, bool AutoDelete = false, bool Internal = false,
        bool NoWait = false, FieldTable Arguments = default) : INoWait;

    [Id(40, 20, Reserved = true)]
    public sealed partial record ExchangeDelete(string Exchange, bool IfUnused = false, bool NoWait = false) : INoWait;

    [Id(40, 30, Reserved = true)]
    public sealed partial record ExchangeBind(
        string Destination, string Source, string Key, bool NoWait = false, FieldTable Arguments = default) : INoWait;

    [Id(40, 40, Reserved = true)]
    public sealed partial record ExchangeUnbind(
        string Destination, string Source, string Key, bool NoWait = false, FieldTable Arguments = default) : INoWait;

    [Id(40, 11)] public sealed partial record ExchangeDeclareOk;
    [Id(40, 21)] public sealed partial record ExchangeDeleteOk;
    [Id(40, 31)] public sealed partial record ExchangeBindOk;
    [Id(40, 51)] public sealed partial record ExchangeUnbindOk;

    [Id(50, 10, Reserved = true)]
    public sealed partial record QueueDeclare(
        string Queue, bool Passive = false, bool Durable = false, bool Exclusive = false, bool AutoDelete = false, bool NoWait = false,
        FieldTable Arguments = default) : INoWait;

    [Id(50, 20, Reserved = true)]
    public sealed partial record QueueBind(
        string Queue, string Exchange, string Key, bool NoWait = false, FieldTable Arguments = default) : INoWait;

    [Id(50, 30, Reserved = true)]
    public sealed partial record QueuePurge(string Queue, bool NoWait = false) : INoWait;

    [Id(50, 40, Reserved = true)]
    public sealed partial record QueueDelete(string Queue, bool IfUnused = false, bool IfEmpty = false, bool NoWait = false) : INoWait;

    [Id(50, 50, Reserved = true)]
    public sealed partial record QueueUnbind(string Queue, string Exchange, string Key, FieldTable Arguments = default);

    [Id(50, 11)] public sealed partial record QueueDeclareOk(string Queue, int Messages, int Consumers);
    [Id(50, 21)] public sealed partial record QueueBindOk;
    [Id(50, 31)] public sealed partial record QueuePurgeOk(int Messages);
    [Id(50, 41)] public sealed partial record QueueDeleteOk(int Messages);
    [Id(50, 51)] public sealed partial record QueueUnbindOk;

    [Id(60, 20, Reserved = true)]
    public sealed partial record BasicConsume(
        string Queue, string Consumer = "", bool NoLocal = false, bool NoAck = false, bool Exclusive = false, bool NoWait = false,
        FieldTable Arguments = default) : INoWait;

    [Id(60, 40, Reserved = true)]
    public sealed partial record BasicPublish(string Exchange, string Key, bool Mandatory = false, bool Immediate = false);

    [Id(60, 70, Reserved = true)]
    public sealed partial record BasicGet(string Queue, bool NoAck = false);

    [Id(60, 10)] public sealed partial record BasicQos(int PrefetchSize, ushort PrefetchCount, bool Global = false);
    [Id(60, 11)] public sealed partial record BasicQosOk;
    [Id(60, 21)] public sealed partial record BasicConsumeOk(string Consumer);
    [Id(60, 30)] public sealed partial record BasicCancel(string Consumer, bool NoWait = false) : INoWait;
    [Id(60, 31)] public sealed partial record BasicCancelOk(string Consumer);
    [Id(60, 50)] public sealed partial record BasicReturn(ushort Code, string Text, string Exchange, string Key);
    [Id(60, 60)] public sealed partial record BasicDeliver(string Consumer, long Tag, bool Redelivered, string Exchange, string Key);
    [Id(60, 71)] public sealed partial record BasicGetOk(long Tag, bool Redelivered, string Exchange, string Key, int Messages);
    [Id(60, 72)] public sealed partial record BasicGetEmpty(string ClusterId = "");
    [Id(60, 80)] public sealed partial record BasicAck(long Tag, bool Multiple = false);
    [Id(60, 90)] public sealed partial record BasicReject(long Tag, bool Requeue);
    [Id(60, 100)] public sealed partial record BasicRecoverAsync(bool Requeue);
    [Id(60, 110)] public sealed partial record BasicRecover(bool Requeue);
    [Id(60, 111)] public sealed partial record BasicRecoverOk;
    [Id(60, 120)] public sealed partial record BasicNack(long Tag, bool Multiple = false, bool Requeue = false);

    [Id(85, 10)] public sealed partial record ConfirmSelect(bool NoWait = false) : INoWait;
    [Id(85, 11)] public sealed partial record ConfirmSelectOk;

    [Id(90, 10)] public sealed partial record TxSelect;
    [Id(90, 11)] public sealed partial record TxSelectOk;
    [Id(90, 20)] public sealed partial record TxCommit;
    [Id(90, 21)] public sealed partial record TxCommitOk;
    [Id(90, 30)] public sealed partial record TxRollback;
    [Id(90, 31)] public sealed partial record TxRollbackOk;
}

/// <summary>A method whose sender can do without the answer.</summary>
internal interface INoWait
{
    bool NoWait { get; }
}

[AttributeUsage(AttributeTargets.Class)]
internal sealed class MethodFamilyAttribute : Attribute;

[AttributeUsage(AttributeTargets.Class)]
internal sealed class IdAttribute(int classId, int methodId) : Attribute
{
    public int ClassId { get; } = classId;

    public int MethodId { get; } = methodId;

    /// <summary>True if two unused bytes precede the fields.</summary>
    public bool Reserved { get; set; }
}
