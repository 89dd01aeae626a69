using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Configuration;
using ActorBroker.Controller;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Security.Acls;

namespace ActorBroker.Kafka.Handlers.Metadata;

/// <summary>If client and broker allow it, the handler creates missing topics and waits for them, because some clients do not retry the
/// request for long.</summary>
internal sealed class MetadataHandler(MetadataCache metadata, IController controller, TopicIds ids, BrokerOptions options)
    : ApiHandler<MetadataRequest, MetadataResponse>
{
    private static readonly TimeSpan CreateTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Limits the topics that one request creates, because a name has a few bytes, while a topic has folders, actors and entries
    /// in the journal. The client's next request creates more.</summary>
    private const int MaxCreatedTopics = 100;

    protected override Rule Permissions => new Rule()
        .Parts(
            Permission.DescribeTopic, request => request.Topics, (topic, access) => access.NameOf(topic.Name, topic.TopicId),
            (request, topics) => request with { Topics = topics }, AddRefused)
        // The client needs this permission only for the topics that the request would create.
        .Parts(
            Permission.CreateTopic, request => request.AllowAutoTopicCreation ? request.Topics : null,
            (topic, access) =>
                topic.Name is null || !access.CreatesTopics || access.Image.Topic(topic.Name) is not null ? null : topic.Name,
            (request, topics) => request with { Topics = topics }, AddRefused, orCluster: true)
        .Hides(Permission.DescribeTopic, (_, response, access) => response with
        {
            Topics = [.. response.Topics.Where(topic => topic.Name is null || access.May(Permission.DescribeTopic, topic.Name))
                .Select(topic => topic.Name is null ? topic : topic with
                {
                    TopicAuthorizedOperations = access.Among(topic.TopicAuthorizedOperations, AclResourceType.Topic, topic.Name),
                })],
            ClusterAuthorizedOperations = access.AmongOfCluster(response.ClusterAuthorizedOperations),
        });

    protected override MetadataRequest WithoutRepeats(MetadataRequest request) =>
        request.Topics is not { } topics
            ? request
            // Kafka ignores the name beside an id, and Java's admin client sends an empty name there.
            : request with { Topics = [.. topics.Select(t => t.TopicId.IsNone ? t : t with { Name = null }).Distinct()] };

    /// <exception cref="OperationCanceledException">This broker is cut off, so other brokers have newer metadata. Some clients (kafkajs)
    /// would ask the same broker again after any answer, but turn to another broker if the connection ends.</exception>
    protected override async ValueTask<MetadataResponse> HandleAsync(MetadataRequest request, RequestContext context)
    {
        if (!metadata.Lease.IsHeld)
            throw new OperationCanceledException("the broker is isolated from the cluster and its metadata is stale");
        var image = metadata.Shown;
        var failed = ImmutableDictionary<string, ErrorCode>.Empty;
        if (request is { Topics: not null, AllowAutoTopicCreation: true } && BrokerConfigs.AutoCreateTopicsEnable.Of(options.Settings))
        {
            failed = await CreateMissingAsync(request.Topics, image, context).ConfigureAwait(false);
            image = metadata.Shown;
        }
        return new MetadataResponse
        {
            Brokers = [.. image.ServingBrokers.Select(b => Broker(b, context.Client))],
            ClusterId = image.ClusterId,
            ControllerId = BrokerAddresses.Controller(metadata, options.Id),
            Topics = request.Topics is null
                ? [.. image.Topics.Values.OrderBy(t => t.Name, StringComparer.Ordinal)
                    .Select(t => Found(t, image, metadata.Lease, request, context.Version))]
                : Array.ConvertAll(request.Topics, t => Topic(t, image, metadata.Lease, failed, request, context.Version)),
            ClusterAuthorizedOperations = request.IncludeClusterAuthorizedOperations
                ? AuthorizedOperations.AllOfCluster
                : AuthorizedOperations.NotRequested,
        };
    }

    private async ValueTask<ImmutableDictionary<string, ErrorCode>> CreateMissingAsync(
        MetadataRequest.Topic[] topics, MetadataImage image, RequestContext context)
    {
        var missing = topics.Where(t => t.Name is not null && image.Topic(t.Name) is null).Select(t => t.Name!)
            .Where(name => TopicNames.Problem(name) is null).ToArray();
        if (missing.Length == 0) return ImmutableDictionary<string, ErrorCode>.Empty;
        var brokers = Placement.UsableBrokers(image);
        ImmutableArray<NewTopic> created =
            [.. missing.Take(MaxCreatedTopics).Select(name => InternalTopics.Auto(name, ids.Next(), options, brokers))];
        var command = new ControllerCommand.CreateTopics(created)
        {
            Roles = [.. created.Select(topic => new NamedRole(topic.Name, TopicRole.AutoCreated))],
        };
        // No version of Metadata has an error for an exceeded quota, so the client is only throttled.
        _ = context.CountMutations(command.Topics.Length * BrokerConfigs.NumPartitions.Of(options.Settings), strictFrom: short.MaxValue);
        try
        {
            var answer = (ControllerCommand.CreateTopics.Answer)await controller.AskAsync(command, CreateTimeout, context.AsCommandSource())
                .ConfigureAwait(false);
            AuditLog.Changed(context, command, answer);
            // Another client may have created the topic at the same time.
            return answer.Topics.Where(t => t.Result.Error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
                .ToImmutableDictionary(t => t.Name!, t => t.Result.Error, StringComparer.Ordinal)
                .AddRange(missing.Skip(MaxCreatedTopics).Select(name => KeyValuePair.Create(name, ErrorCode.LeaderNotAvailable)));
        }
        catch (TimeoutException)
        {
            return missing.ToImmutableDictionary(name => name, _ => ErrorCode.LeaderNotAvailable, StringComparer.Ordinal);
        }
    }

    private static MetadataResponse.Broker Broker(BrokerImage broker, ClientConnection client)
    {
        var (host, port) = BrokerAddresses.Of(broker, client);
        return new MetadataResponse.Broker(broker.Id, host, port, broker.Rack);
    }

    private static MetadataResponse.Topic Topic(
        MetadataRequest.Topic requested, MetadataImage image, ServingLease lease, ImmutableDictionary<string, ErrorCode> failed,
        MetadataRequest request, short version)
    {
        if (requested.Name is null)
        {
            return image.Topic(requested.TopicId) is { } byId
                ? Found(byId, image, lease, request, version)
                : new MetadataResponse.Topic { ErrorCode = ErrorCode.UnknownTopicId, TopicId = requested.TopicId };
        }
        if (image.Topic(requested.Name) is { } byName) return Found(byName, image, lease, request, version);
        var error = TopicNames.Problem(requested.Name) is null
            ? failed.GetValueOrDefault(requested.Name, ErrorCode.UnknownTopicOrPartition)
            : ErrorCode.InvalidTopicException;
        return new MetadataResponse.Topic { ErrorCode = error, Name = requested.Name, TopicAuthorizedOperations = Operations(request) };
    }

    /// <summary>Kafka also returns the operations for a missing topic, and kafka-python fails without them.</summary>
    private static int Operations(MetadataRequest request) =>
        request.IncludeTopicAuthorizedOperations ? AuthorizedOperations.AllOfTopic : AuthorizedOperations.NotRequested;

    private static MetadataResponse.Topic Found(
        TopicImage topic, MetadataImage image, ServingLease lease, MetadataRequest request, short version)
    {
        var partitions = new MetadataResponse.Partition[topic.Partitions.Length];
        for (var i = 0; i < partitions.Length; i++) partitions[i] = Partition(topic.Partitions[i], image, lease, version);
        var role = request.IncludeKinds ? image.RoleOf(topic.Name) : TopicRole.Plain;
        return new MetadataResponse.Topic
        {
            Name = topic.Name,
            TopicId = topic.Id,
            IsInternal = topic.IsInternal,
            Kind = role.Kind,
            Owner = role.Kind is TopicKind.Queue or TopicKind.ExchangeInbox ? image.DisplayNameOf(topic.Name) : role.Owner,
            IsAutoCreated = role.IsAutoCreated,
            OriginId = request.IncludeKinds ? image.Mirrors.OriginOf(topic.Id) : TopicId.None,
            Partitions = partitions,
            TopicAuthorizedOperations = Operations(request),
        };
    }

    private static MetadataResponse.Partition Partition(
        PartitionImage partition, MetadataImage image, ServingLease lease, short version)
    {
        var offline = BrokerAddresses.Offline(partition, image);
        var leader = lease.LeaderOf(partition, image);
        return new MetadataResponse.Partition
        {
            // Before version 2, a missing replica was an error of its own.
            ErrorCode = leader.IsNone ? ErrorCode.LeaderNotAvailable
                : version < 2 && offline.Length > 0 ? ErrorCode.ReplicaNotAvailable
                : ErrorCode.None,
            Index = partition.Index,
            LeaderId = leader,
            LeaderEpoch = partition.LeaderEpoch,
            ReplicaNodes = [.. partition.Replicas],
            IsrNodes = [.. partition.Isr],
            OfflineReplicas = offline,
        };
    }

    private static MetadataResponse AddRefused(MetadataResponse response, MetadataRequest.Topic[] refused, Need need) => response with
    {
        Topics = [.. response.Topics, .. refused.Select(topic =>
            new MetadataResponse.Topic { Name = topic.Name, TopicId = topic.TopicId, ErrorCode = need.Error })],
    };
}
