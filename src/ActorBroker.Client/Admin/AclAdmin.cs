using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists, creates and deletes ACLs.</summary>
internal sealed class AclAdmin(KafkaClient client)
{
    /// <exception cref="KafkaException">The broker has no authorizer, or the client lacks the right.</exception>
    public Task<List<Acl>> ListAsync(AclFilter filter, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            var request = DescribeAclsRequest.Of(filter) with { IncludeSubjects = true };
            var response = await (await client.ControllerAsync(token)).SendAsync(request, token);
            KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
            return response.Resources.SelectMany(r => r.Acls.Select(a => new Acl(
                r.ResourceType, r.ResourceName, r.PatternType, a.Principal, a.Host, a.Operation, a.PermissionType))).ToList();
        }, cancellation);

    /// <exception cref="KafkaException">The request is invalid, or concerns another user without the permission for that.</exception>
    public async Task<AccessDecision> CheckAsync(CheckAccessRequest request, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(request, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response.Decision ?? throw new InvalidDataException("The broker's response to CheckAccess does not contain a result.");
    }

    /// <summary>Returns the recent denials of the brokers that are available.</summary>
    /// <param name="principal">Null means all principals that the client may see.</param>
    /// <inheritdoc cref="CheckAsync"/>
    public Task<PartialResult<DescribeDenialsResponse.Denial>> ListDenialsAsync(string? principal, CancellationToken cancellation) =>
        EveryBroker.AskAsync(client, new DescribeDenialsRequest(principal), response =>
        {
            KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
            return response.Denials.AsEnumerable();
        }, cancellation);

    /// <summary>Creates the ACLs. Existing ACLs stay unchanged.</summary>
    /// <inheritdoc cref="ListAsync"/>
    public Task CreateAsync(IEnumerable<Acl> acls, CancellationToken cancellation) => client.SendAsync(
        client.ControllerAsync, new CreateAclsRequest([.. acls]),
        r => Array.ForEach(r.Results, each => KafkaException.ThrowIfError(each.ErrorCode, each.ErrorMessage)), cancellation);

    /// <returns>The deleted ACLs.</returns>
    /// <inheritdoc cref="ListAsync"/>
    public Task<List<Acl>> DeleteAsync(IEnumerable<AclFilter> filters, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            var request = new DeleteAclsRequest([.. filters]) { IncludeSubjects = true };
            var response = await (await client.ControllerAsync(token)).SendAsync(request, token);
            foreach (var result in response.FilterResults) KafkaException.ThrowIfError(result.ErrorCode, result.ErrorMessage);
            return response.FilterResults.SelectMany(result => result.MatchingAcls).Select(found => found.Acl).Distinct().ToList();
        }, cancellation);
}
