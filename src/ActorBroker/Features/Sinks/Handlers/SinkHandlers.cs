using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Core.Sinks;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Sinks.Handlers;

internal sealed class DescribeSinksHandler(MetadataCache metadata) : ApiHandler<DescribeSinksRequest, DescribeSinksResponse>
{
    protected override Rule Permissions => new Rule().Hides(Permission.DescribeTopicConfigs, (_, all, access) =>
        all with { Sinks = Array.FindAll(all.Sinks, sink => access.May(Permission.DescribeTopicConfigs, sink.Topic)) });

    protected override ValueTask<DescribeSinksResponse> HandleAsync(DescribeSinksRequest request, RequestContext context)
    {
        var image = metadata.Shown;
        var sinks = image.Sinks.ByName.Values.Where(sink => request.Name is null || sink.Name == request.Name).Select(sink =>
            new DescribeSinksResponse.Sink(
                sink.Name, sink.Id, image.Topic(sink.Topic)!.Name, [.. sink.Options.Select(o => new SinkOption(o.Key, o.Value))]));
        return new(new DescribeSinksResponse([.. sinks]));
    }
}

/// <summary>A sink reads its topic and schemas and writes dead letters on behalf of the client, so the client needs these permissions
/// itself.</summary>
internal sealed class AlterSinkHandler(IController controller, TopicIds ids, bool hasRegistry)
    : ApiHandler<AlterSinkRequest, AlterSinkResponse>
{
    protected override Rule Permissions => new Rule()
        .Request(Permission.AlterTopicConfigs, request => request.Topic, Denied)
        .Request(Permission.ReadTopic, request => request.Topic, Denied)
        .Request(Permission.ReadGroup, request => Sink.GroupPrefix + request.Name, Denied)
        .Request(Permission.WriteTopic, request => Array.Find(request.Options, option => option.Key == Sink.DeadLettersKey).Value, Denied);

    protected override async ValueTask<AlterSinkResponse> HandleAsync(AlterSinkRequest request, RequestContext context)
    {
        var options = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in request.Options)
        {
            if (options.ContainsKey(key)) return new(ErrorCode.InvalidRequest, $"Option '{key}' is specified more than once.");
            options.Add(key, value);
        }
        if (options.TryGetValue(Sink.SubjectsKey, out var subjects) && CheckSubjects(subjects, context) is { } rejection) return rejection;
        var command = new ControllerCommand.ChangeSink(request.Operation, request.Name, request.Topic, ids.Next(), options.ToImmutable());
        var answer = await controller.AskAsync(context, command, timeoutMs: 0, failure => new ControllerCommand.ChangeSink.Answer(failure))
            .ConfigureAwait(false);
        return new(answer.Result.Error, answer.Result.Message);
    }

    private AlterSinkResponse? CheckSubjects(string subjects, RequestContext context)
    {
        if (!hasRegistry) return new(ErrorCode.InvalidConfig, $"Can't use '{Sink.SubjectsKey}': {TypedBatches.NoRegistry}.");
        var read = new Permission(AclOperation.Read, AclResourceType.Subject);
        return Array.Find(Sink.SubjectsOf(subjects), subject => context.Permissions?.Check(read, subject) is false) is { } denied
            ? new(Need.ErrorOf(read.Type), $"The client does not have Read permission on subject '{denied}'.")
            : null;
    }

    private static AlterSinkResponse Denied(AlterSinkRequest request, Need need) => new(need.Error, need.Message);
}
