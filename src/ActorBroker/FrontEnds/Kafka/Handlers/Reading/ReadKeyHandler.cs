using ActorBroker.Apis;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>Reads the records of one key by the key index. Its bytes count as those of a fetch.</summary>
internal sealed class ReadKeyHandler(LocalReplicas replicas) : ApiHandler<ReadKeyRequest, ReadKeyResponse>
{
    /// <summary>Unlike the records of a fetch, these are copied into memory.</summary>
    private const int MaxBytes = 1 << 20;

    protected override Rule Permissions => new Rule().Request(Permission.ReadTopic, request => request.Topic, (_, need) => new(need.Error));

    protected override async ValueTask<ReadKeyResponse> HandleAsync(ReadKeyRequest request, RequestContext context)
    {
        if (request.FromSequence < ReadKeyRequest.LastRecord || !Enum.IsDefined(request.IsolationLevel))
            return new(ErrorCode.InvalidRequest, "Invalid sequence number (must be at least -1) or unknown isolation level.");
        var limited = request with { MaxBytes = Math.Min(request.MaxBytes, MaxBytes) };
        var response = await replicas.AskAsync(request.Topic, request.Partition, limited, static error => new ReadKeyResponse(error))
            .ConfigureAwait(false);
        if (context.Quotas is { } quotas) context.ThrottleFor(quotas.Fetched(response.Records.Length));
        return response;
    }
}
