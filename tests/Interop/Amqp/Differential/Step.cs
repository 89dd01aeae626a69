global using Table = System.Collections.Generic.Dictionary<string, object?>;
using System.Text.Json;

namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>A method that a client sends.</summary>
/// <param name="Fields">An object whose properties are the fields of the method, in their order on the wire.</param>
internal sealed record Step(Place Place, Method Method, object Fields, Content? Content = null)
{
    private static readonly JsonSerializerOptions _json =
        new() { DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault };

    public bool HasReply => Method is not (Method.BasicPublish or Method.BasicAck or Method.BasicNack or Method.BasicReject);

    public object? this[string field] => Fields.GetType().GetProperty(field)?.GetValue(Fields);

    public override string ToString() =>
        $"{Place} {Method} {JsonSerializer.Serialize(Fields, _json)} {(Content is null ? "" : JsonSerializer.Serialize(Content, _json))}";
}

/// <summary>A channel of one of the two connections.</summary>
internal readonly record struct Place(int Connection, ushort Channel)
{
    public override string ToString() => $"{(char)('A' + Connection)}{Channel}";
}

internal sealed record Content(Properties Properties, string Body);

/// <summary>The properties of a message, in their order on the wire. Null means absent.</summary>
internal sealed record Properties(
    string? ContentType = null, string? ContentEncoding = null, Table? Headers = null, byte? DeliveryMode = null, byte? Priority = null,
    string? CorrelationId = null, string? ReplyTo = null, string? Expiration = null, string? MessageId = null, long? Timestamp = null,
    string? Type = null, string? UserId = null, string? AppId = null);

/// <summary>The value is the number of the class times 1,000, plus the number of the method.</summary>
internal enum Method
{
    ConnectionStartOk = 10_011, ConnectionTuneOk = 10_031, ConnectionOpen = 10_040, ConnectionClose = 10_050, ConnectionCloseOk,
    ChannelOpen = 20_010, ChannelOpenOk, ChannelFlow = 20_020, ChannelFlowOk, ChannelClose = 20_040, ChannelCloseOk,
    ExchangeDeclare = 40_010, ExchangeDeclareOk, ExchangeDelete = 40_020, ExchangeDeleteOk,
    ExchangeBind = 40_030, ExchangeBindOk, ExchangeUnbind = 40_040, ExchangeUnbindOk = 40_051,
    QueueDeclare = 50_010, QueueDeclareOk, QueueBind = 50_020, QueueBindOk, QueuePurge = 50_030, QueuePurgeOk,
    QueueDelete = 50_040, QueueDeleteOk, QueueUnbind = 50_050, QueueUnbindOk,
    BasicQos = 60_010, BasicQosOk, BasicConsume = 60_020, BasicConsumeOk, BasicCancel = 60_030, BasicCancelOk,
    BasicPublish = 60_040, BasicReturn = 60_050, BasicDeliver = 60_060, BasicGet = 60_070, BasicGetOk, BasicGetEmpty,
    BasicAck = 60_080, BasicReject = 60_090, BasicRecover = 60_110, BasicRecoverOk, BasicNack = 60_120,
    ConfirmSelect = 85_010, ConfirmSelectOk, TxSelect = 90_010, TxSelectOk, TxCommit = 90_020, TxCommitOk,
    TxRollback = 90_030, TxRollbackOk,
}
