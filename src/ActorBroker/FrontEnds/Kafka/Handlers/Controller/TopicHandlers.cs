using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Configuration;
using ActorBroker.Controller;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Kafka.Handlers.Controller;

/// <summary>Creates or refuses each topic independently of the others.</summary>
internal sealed class CreateTopicsHandler(MetadataCache metadata, IController controller, TopicIds ids, BrokerOptions options)
    : ApiHandler<CreateTopicsRequest, CreateTopicsResponse>
{
    private const short StrictFrom = 6;

    protected override Rule Rights => new Rule(none: new([]))
        .Parts(Right.CreateTopic, request => request.Topics, (topic, _) => topic.Name, With, AddRefused, orCluster: true)
        .Parts(Right.ReadTopic, request => request.Topics, (topic, _) => Access.SourceOf(topic.Name, ConfigsOf(topic)), With, AddRefused)
        .Parts(Right.WriteTopic, request => request.Topics, (topic, access) => access.MayBind(ConfigsOf(topic)), With, AddRefused)
        .Parts(Right.ReadGroup, request => request.Topics, (topic, access) => access.MayCommitForSinks(ConfigsOf(topic)), With, AddRefused)
        .Hides(Right.DescribeTopicConfigs, (_, response, access) => response with
        {
            Topics = Array.ConvertAll(response.Topics, topic =>
                topic.ErrorCode != ErrorCode.None || access.May(Right.DescribeTopicConfigs, topic.Name) ? topic : topic with
                {
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Configs = null,
                    TopicConfigErrorCode = ErrorCode.TopicAuthorizationFailed,
                }),
        });

    protected override async ValueTask<CreateTopicsResponse> HandleAsync(CreateTopicsRequest request, RequestContext context)
    {
        var topics = ImmutableArray.CreateBuilder<NewTopic>(request.Topics.Length);
        var refused = new Dictionary<int, Verdict>();
        for (var i = 0; i < request.Topics.Length; i++)
        {
            var verdict = ToNewTopic(request.Topics[i], out var topic);
            if (verdict.IsOk && !request.ValidateOnly) verdict = context.CountMutations(PartitionsOf(request.Topics[i]), StrictFrom);
            if (verdict.IsOk) topics.Add(topic!);
            else refused.Add(i, verdict);
        }

        var command = new ControllerCommand.CreateTopics(topics.DrainToImmutable(), request.ValidateOnly);
        var results = command.Topics.IsEmpty ? [] : (await controller.AskAsync(context, command, request.TimeoutMs, verdict =>
            new ControllerCommand.CreateTopics.Answer([.. command.Topics.Select(t => new TopicResult(t.Name, TopicId.None, verdict))]))
            .ConfigureAwait(false)).Topics;
        var next = 0;
        return new CreateTopicsResponse([.. request.Topics.Select((topic, i) =>
            refused.TryGetValue(i, out var verdict) ? Refused(topic.Name, verdict) : ToResponse(topic, results[next++]))]);
    }

    private int PartitionsOf(CreateTopicsRequest.Topic topic) =>
        topic.Assignments.Length > 0 ? topic.Assignments.Length
        : topic.NumPartitions > 0 ? topic.NumPartitions
        : BrokerConfigs.NumPartitions.Of(options.Settings);

    private Verdict ToNewTopic(CreateTopicsRequest.Topic topic, out NewTopic? created)
    {
        created = null;
        var assignment = ImmutableSortedDictionary.CreateBuilder<int, ImmutableArray<BrokerId>>();
        foreach (var (partition, brokers) in topic.Assignments)
        {
            if (!assignment.TryAdd(partition, [.. brokers]))
                return new Verdict(ErrorCode.InvalidReplicaAssignment, $"Partition {partition} is assigned more than once.");
        }
        foreach (var repeated in topic.Configs.GroupBy(c => c.Name, StringComparer.Ordinal).Where(g => g.Count() > 1))
            return new Verdict(ErrorCode.InvalidConfig, $"The config {repeated.Key} is given more than once.");
        created = new NewTopic(
            topic.Name, ids.Next(), topic.NumPartitions, topic.ReplicationFactor, assignment.ToImmutable(),
            [.. topic.Configs.Select(c => KeyValuePair.Create(c.Name, c.Value))]);
        return Verdict.Ok;
    }

    private CreateTopicsResponse.Topic ToResponse(CreateTopicsRequest.Topic request, TopicResult result)
    {
        if (!result.Verdict.IsOk) return Refused(request.Name, result.Verdict);
        var overrides = request.Configs.ToImmutableSortedDictionary(c => c.Name, c => c.Value!.Trim());
        return new CreateTopicsResponse.Topic
        {
            Name = request.Name,
            TopicId = result.Id,
            NumPartitions = result.Topic!.Partitions.Length,
            ReplicationFactor = (short)result.Topic.ReplicationFactor,
            Configs = [.. TopicConfigs.All.Select(key =>
            {
                var entry = ConfigLayers.DescribeTopic(key, overrides, metadata.Current, options.Id, options.Settings);
                return new CreateTopicsResponse.Config(key.Name, entry.Value, entry.IsReadOnly, entry.Source, entry.IsSensitive);
            })],
        };
    }

    private static CreateTopicsResponse.Topic Refused(string name, Verdict verdict) =>
        new() { Name = name, ErrorCode = verdict.Error, ErrorMessage = verdict.Message };

    private static CreateTopicsRequest With(CreateTopicsRequest request, CreateTopicsRequest.Topic[] topics) =>
        request with { Topics = topics };

    private static CreateTopicsResponse AddRefused(CreateTopicsResponse response, CreateTopicsRequest.Topic[] refused, Need need) =>
        response with { Topics = [.. response.Topics, .. refused.Select(topic => Refused(topic.Name, new(need.Error, need.Message)))] };

    private static IEnumerable<(string, string?)> ConfigsOf(CreateTopicsRequest.Topic topic) =>
        topic.Configs.Select(config => (config.Name, config.Value));
}

internal sealed class CreatePartitionsHandler(MetadataCache metadata, IController controller)
    : ApiHandler<CreatePartitionsRequest, CreatePartitionsResponse>
{
    private const short StrictFrom = 3;

    protected override Rule Rights => new Rule(none: new([])).Parts(
        Right.AlterTopic, request => request.Topics, (topic, _) => topic.Name, (request, topics) => request with { Topics = topics },
        (response, refused, need) => response with
        {
            Results = [.. response.Results, .. refused.Select(t => new CreatePartitionsResponse.Result(t.Name, need.Error, need.Message))],
        });

    protected override async ValueTask<CreatePartitionsResponse> HandleAsync(
        CreatePartitionsRequest request, RequestContext context)
    {
        var verdicts = Array.ConvertAll(request.Topics, topic => request.ValidateOnly
            ? Verdict.Ok
            : context.CountMutations(Math.Max(topic.Count - (metadata.Current.Topic(topic.Name)?.Partitions.Length ?? 0), 0), StrictFrom));
        var command = new ControllerCommand.CreatePartitions(
            [.. request.Topics.Where((_, i) => verdicts[i].IsOk).Select(ToCommand)], request.ValidateOnly);
        var answer = await controller.AskAsync(context, command, request.TimeoutMs, verdict =>
            new ControllerCommand.CreatePartitions.Answer([.. command.Topics.Select(t => new TopicResult(t.Topic, default, verdict))]))
            .ConfigureAwait(false);
        return new CreatePartitionsResponse(
        [
            .. answer.Topics.Select(r => new CreatePartitionsResponse.Result(r.Name!, r.Verdict.Error, r.Verdict.Message)),
            .. request.Topics.Zip(verdicts).Where(pair => !pair.Second.IsOk)
                .Select(pair => new CreatePartitionsResponse.Result(pair.First.Name, pair.Second.Error, pair.Second.Message)),
        ]);
    }

    private static MorePartitions ToCommand(CreatePartitionsRequest.Topic topic) => new(
        topic.Name, topic.Count,
        topic.Assignments is { } assignments ? [.. assignments.Select(a => a.BrokerIds.ToImmutableArray())] : default);
}

/// <summary>Deletes topics by name or id. After the response the topic no longer exists for clients. Its files are deleted later.</summary>
internal sealed class DeleteTopicsHandler(MetadataCache metadata, IController controller)
    : ApiHandler<DeleteTopicsRequest, DeleteTopicsResponse>
{
    private const short StrictFrom = 5;

    protected override Rule Rights => new Rule(none: new([])).Parts(
        Right.DeleteTopic, request => request.Topics, (topic, access) => access.NameOf(topic.Name, topic.TopicId),
        (request, topics) => request with { Topics = topics },
        (response, refused, need) => response with
        {
            Responses = [.. response.Responses, .. refused.Select(topic =>
                new DeleteTopicsResponse.Topic(topic.Name, topic.TopicId, need.Error, need.Message))],
        });

    protected override async ValueTask<DeleteTopicsResponse> HandleAsync(DeleteTopicsRequest request, RequestContext context)
    {
        var verdicts = Array.ConvertAll(request.Topics, t => context.CountMutations(
            (t.Name is null ? metadata.Current.Topic(t.TopicId) : metadata.Current.Topic(t.Name))?.Partitions.Length ?? 0, StrictFrom));
        var command = new ControllerCommand.DeleteTopics(
            [.. request.Topics.Where((_, i) => verdicts[i].IsOk).Select(t => new TopicRef(t.Name, t.TopicId))]);
        var answer = await controller.AskAsync(context, command, request.TimeoutMs, verdict =>
            new ControllerCommand.DeleteTopics.Answer([.. command.Topics.Select(t => new TopicResult(t.Name, t.Id, verdict))]))
            .ConfigureAwait(false);
        return new DeleteTopicsResponse(
        [
            .. answer.Topics.Select(r => new DeleteTopicsResponse.Topic(r.Name, r.Id, r.Verdict.Error, r.Verdict.Message)),
            .. request.Topics.Zip(verdicts).Where(pair => !pair.Second.IsOk)
                .Select(
                    pair => new DeleteTopicsResponse.Topic(pair.First.Name, pair.First.TopicId, pair.Second.Error, pair.Second.Message)),
        ]);
    }
}
