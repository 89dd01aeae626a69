namespace ActorBroker.Protocol.Kafka;

/// <summary>Runs AMQP's methods for queues, exchanges and bindings, with the rules and permissions of an AMQP client. The changes run
/// concurrently, so none may depend on another. Only ActorBroker has this API.</summary>
[KafkaRequest<AlterTopologyResponse>(1052, "0", Flexible = "0+")]
internal sealed partial record AlterTopologyRequest(TopologyChange[] Changes)
{
    public const int MaxChanges = 32;
}

/// <param name="Results">One result for each change, unless the whole request has failed.</param>
internal sealed partial record AlterTopologyResponse(
    ErrorCode ErrorCode, string? ErrorMessage, AlterTopologyResponse.Result[] Results, [First] int ThrottleTimeMs = 0)
{
    /// <param name="IsChanged">False if the object already existed, or was already absent.</param>
    /// <param name="Messages">The messages that a purge or a deletion has removed.</param>
    public sealed record Result(ErrorCode ErrorCode, string? ErrorMessage, bool IsChanged, long Messages);
}

/// <summary>An operation reads only the fields that its AMQP method has.</summary>
/// <param name="Label">The queue or exchange. For a binding, it is the destination.</param>
/// <param name="Type">The type of an exchange.</param>
/// <param name="Source">The exchange of a binding.</param>
/// <param name="Arguments">A JSON object in UTF-8, or null for none.</param>
/// <param name="Fingerprint">Selects the binding to remove instead of the arguments: see
/// <see cref="DescribeExchangesResponse.Exchange.Fingerprints"/>.</param>
internal sealed record TopologyChange(
    TopologyOperation Operation, string VirtualHost, string Label, bool IsDurable = false, bool AutoDelete = false, bool IsInternal = false,
    bool IfUnused = false, bool IfEmpty = false, string Type = "", string Source = "", string RoutingKey = "", byte[]? Arguments = null,
    string? Fingerprint = null);

internal enum TopologyOperation : sbyte
{
    DeclareQueue = 0,
    DeleteQueue = 1,
    PurgeQueue = 2,
    DeclareExchange = 3,
    DeleteExchange = 4,
    BindQueue = 5,
    UnbindQueue = 6,
    BindExchange = 7,
    UnbindExchange = 8,
}
