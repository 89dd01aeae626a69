using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Describes and changes the quotas of clients.</summary>
internal sealed class QuotaAdmin(KafkaClient client)
{
    /// <exception cref="KafkaException">The client lacks the right.</exception>
    public async Task<DescribeClientQuotasResponse.Entry[]> DescribeAsync(
        DescribeClientQuotasRequest.Component[] components, CancellationToken cancellation) => (await client.SendAsync(
        client.AnyAsync, new DescribeClientQuotasRequest(components), r => KafkaException.ThrowIfError(r.ErrorCode, r.ErrorMessage),
        cancellation)).Entries ?? [];

    /// <exception cref="KafkaException">The broker refused a quota, so it changed none.</exception>
    public Task AlterAsync(QuotaEntityPart[] entity, AlterClientQuotasRequest.Op[] changes, CancellationToken cancellation) =>
        client.SendAsync(
            client.ControllerAsync, new AlterClientQuotasRequest([new(entity, changes)]),
            r => KafkaException.ThrowIfError(r.Entries[0].ErrorCode, r.Entries[0].ErrorMessage), cancellation);
}
