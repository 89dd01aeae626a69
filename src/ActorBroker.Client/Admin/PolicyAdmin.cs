using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists, sets and deletes the policies of queues and exchanges.</summary>
internal sealed class PolicyAdmin(KafkaClient client)
{
    /// <param name="host">The virtual host, or null for all.</param>
    public async Task<DescribePoliciesResponse.Policy[]> ListAsync(string? host, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(new DescribePoliciesRequest(host), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode);
        return response.Policies;
    }

    /// <exception cref="KafkaException">The policy is rejected.</exception>
    public async Task<AlterPolicyResponse> AlterAsync(AlterPolicyRequest request, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(request, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response;
    }

    /// <returns>False if the policy does not exist.</returns>
    public async Task<bool> DeleteAsync(string host, string name, CancellationToken cancellation) =>
        (await AlterAsync(new(host, name, "", "", 0, Definition: null), cancellation)).Existed;
}
