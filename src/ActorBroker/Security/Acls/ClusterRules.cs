using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.AclOperation;
using static ActorBroker.Protocol.Kafka.AclResourceType;

namespace ActorBroker.Security.Acls;

/// <summary>The rights for requests about the cluster, its configs, its producers and its ACLs.</summary>
internal static class ClusterRules
{
    public static readonly IApiRule[] All =
    [
        new ApiRule<ApiVersionsRequest, ApiVersionsResponse>(),
        new ApiRule<SaslHandshakeRequest, SaslHandshakeResponse>(),
        new ApiRule<SaslAuthenticateRequest, SaslAuthenticateResponse>(),
        new ApiRule<ActForUserRequest, ActForUserResponse>()
            .Cluster(ClusterAction, static (_, need) => new(need.Error)).Cluster(Alter, static (_, need) => new(need.Error)),
        new ApiRule<DescribeClusterRequest, DescribeClusterResponse>().Completes(static (_, response, access) => response with
        {
            ClusterAuthorizedOperations = access.Among(response.ClusterAuthorizedOperations, Cluster, AclMatching.ClusterName),
        }),
        new ApiRule<InitProducerIdRequest, InitProducerIdResponse>()
            .Request(Write, TransactionalId, static request => request.TransactionalId, static (_, need) => NoProducer(need))
            .Request(
                IdempotentWrite, Cluster, static (_, need) => NoProducer(need),
                // As in Kafka (KIP-679): a client that may write to some topic may also do so as an idempotent producer.
                static (request, access) => request.TransactionalId is not null || access.Rights.HasForAny(new(Write, Topic))
                    || access.Rights.Check(new(IdempotentWrite, Cluster), AclMatching.ClusterName)),
        ForConfigs<DescribeConfigsRequest, DescribeConfigsResponse, DescribeConfigsRequest.Resource>(
            new([]), DescribeConfigs, static request => request.Resources, static resource => (resource.ResourceType, resource.ResourceName),
            static (request, resources) => request with { Resources = resources },
            static (response, refused, need) => response with
            {
                Results = [.. response.Results, .. refused.Select(resource => new DescribeConfigsResponse.Result
                {
                    ErrorCode = need.Error,
                    ErrorMessage = need.Message,
                    ResourceType = resource.ResourceType,
                    ResourceName = resource.ResourceName,
                })],
            }),
        ForConfigs<AlterConfigsRequest, AlterConfigsResponse, AlterConfigsRequest.Resource>(
            new([]), AlterConfigs, static request => request.Resources, static resource => (resource.ResourceType, resource.ResourceName),
            static (request, resources) => request with { Resources = resources },
            static (response, refused, need) => response with
            {
                Responses = [.. response.Responses, .. refused.Select(resource => new AlterConfigsResponse.Result(
                    need.Error, need.Message, resource.ResourceType, resource.ResourceName))],
            },
            static resource => resource.Configs.Select(config => (config.Name, config.Value))),
        ForConfigs<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, IncrementalAlterConfigsRequest.Resource>(
            new([]), AlterConfigs, static request => request.Resources, static resource => (resource.ResourceType, resource.ResourceName),
            static (request, resources) => request with { Resources = resources },
            static (response, refused, need) => response with
            {
                Responses = [.. response.Responses, .. refused.Select(resource => new IncrementalAlterConfigsResponse.Result(
                    need.Error, need.Message, resource.ResourceType, resource.ResourceName))],
            },
            static resource => resource.Configs.Select(config => (config.Name, config.Value))),
        new ApiRule<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>().Cluster(
            Alter, static (request, need) => AlterReplicaLogDirsResponse.To(request, (_, _) => need.Error)),
        new ApiRule<DescribeLogDirsRequest, DescribeLogDirsResponse>().Cluster(Describe, static (_, need) => new([], need.Error)),
        new ApiRule<ElectLeadersRequest, ElectLeadersResponse>().Cluster(Alter, static (request, need) => new(
            [.. (request.Topics ?? []).Select(topic => new ElectLeadersResponse.Topic(
                topic.Name, Array.ConvertAll(topic.Partitions, p => new ElectLeadersResponse.Partition(p, need.Error, need.Message))))],
            need.Error)),
        new ApiRule<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>().Cluster(
            Alter, static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message }),
        new ApiRule<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>().Cluster(
            Describe, static (_, need) => new([], need.Error, need.Message)),
        new ApiRule<DecommissionBrokerRequest, DecommissionBrokerResponse>().Cluster(
            Alter, static (_, need) => new(need.Error, need.Message)),
        new ApiRule<UpdateFeaturesRequest, UpdateFeaturesResponse>().Cluster(Alter, static (_, need) => new(need.Error, need.Message, [])),
        new ApiRule<DescribeQuorumRequest, DescribeQuorumResponse>().Cluster(Describe,
            static (_, need) => new(need.Error, need.Message, [], [])),
        new ApiRule<AddRaftVoterRequest, RaftVoterResponse>().Cluster(Alter, static (_, need) => new(need.Error, need.Message)),
        new ApiRule<RemoveRaftVoterRequest, RaftVoterResponse>().Cluster(Alter, static (_, need) => new(need.Error, need.Message)),
        new ApiRule<UnregisterBrokerRequest, UnregisterBrokerResponse>().Cluster(Alter, static (_, need) => new(need.Error, need.Message)),
        new ApiRule<DescribeClientQuotasRequest, DescribeClientQuotasResponse>().Cluster(
            DescribeConfigs, static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message }),
        new ApiRule<AlterClientQuotasRequest, AlterClientQuotasResponse>().Cluster(AlterConfigs, static (request, need) => new(
            Array.ConvertAll(request.Entries, entry => new AlterClientQuotasResponse.Entry(need.Error, need.Message, entry.Entity)))),
        new ApiRule<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>().Cluster(
            Describe, static (_, need) => new(need.Error, need.Message, [])),
        new ApiRule<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>().Cluster(Alter, static (request, need) => new(
            [.. request.Deletions.Select(deletion => deletion.Name).Concat(request.Upsertions.Select(upsertion => upsertion.Name)).Distinct()
                .Select(user => new AlterUserScramCredentialsResponse.Result(user, need.Error, need.Message))])),
        new ApiRule<DescribeAclsRequest, DescribeAclsResponse>().Cluster(
            Describe, static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message }),
        new ApiRule<CreateAclsRequest, CreateAclsResponse>().Cluster(Alter, static (request, need) => new(
            Array.ConvertAll(request.Creations, _ => new CreateAclsResponse.Result(need.Error, need.Message)))),
        new ApiRule<DeleteAclsRequest, DeleteAclsResponse>().Cluster(Alter, static (request, need) => new(
            Array.ConvertAll(request.Filters, _ => new DeleteAclsResponse.FilterResult(need.Error, need.Message, [])))),
    ];

    private static InitProducerIdResponse NoProducer(Need need) => new(need.Error, ProducerId: -1, ProducerEpoch: -1);

    /// <summary>Configs of a topic or group need a right for it, all others one for the cluster.</summary>
    /// <param name="changes">The new values; null: the request changes none.</param>
    private static ApiRule<TRequest, TResponse> ForConfigs<TRequest, TResponse, TResource>(
        TResponse none, AclOperation operation, Func<TRequest, TResource[]> resources,
        Func<TResource, (ConfigResourceType Type, string Name)> idOf, Func<TRequest, TResource[], TRequest> with,
        Func<TResponse, TResource[], Need, TResponse> add, Func<TResource, IEnumerable<(string Key, string? Value)>>? changes = null)
        where TRequest : class, IRequest<TRequest, TResponse>
        where TResponse : class, IWireValue<TResponse>
    {
        var rule = new ApiRule<TRequest, TResponse>(none);
        foreach (var type in new[] { Topic, Group, Cluster })
            rule.Parts(operation, type, resources, (resource, _) => OfType(type, idOf(resource)), with, add);
        return changes is null
            ? rule
            : rule
                .Parts(Read, Topic, resources, (resource, _) => Access.ExchangeOf(idOf(resource).Name, changes(resource)), with, add)
                .Parts(Write, Topic, resources, (resource, access) => access.MayBind(changes(resource)), with, add);
    }

    private static string? OfType(AclResourceType type, (ConfigResourceType Type, string Name) resource) => resource.Type switch
    {
        ConfigResourceType.Topic => type == Topic ? resource.Name : null,
        ConfigResourceType.Group => type == Group ? resource.Name : null,
        _ => type == Cluster ? AclMatching.ClusterName : null,
    };
}
