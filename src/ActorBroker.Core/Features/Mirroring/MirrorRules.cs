using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Controller.ControllerCommand;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Core.Mirroring;

/// <summary>The controller's rules for mirrors. <see cref="MirrorReports"/> has those for the commands that brokers send.</summary>
/// <remarks>
/// <code>
/// phase of a topic    event                                       next phase
/// (none)              the source has a new topic                  Mirroring
/// (none), Promoted    a new mirror adopts the topic               Adopting
/// Adopting            all leaders have compared their logs        Mirroring
/// Mirroring           promote                                     Draining
/// Draining            pause, resume                               Mirroring
/// Draining            the source is idle and all is copied        Sealing
/// any but Promoted    promote by force                            Sealing
/// Sealing             all leaders have sealed their logs          Promoted
/// </code>
/// </remarks>
internal sealed class MirrorRules : IControllerRules
{
    /// <summary>Bounds the connections and the memory that mirrors need on a broker.</summary>
    public const int MaxInCluster = 16;

    private const string RestoreAdvice = " It is an earlier restore. Use another name, or remove it with 'actorbroker mirror delete'.";

    public Decision? Decide(ClusterState state, ControllerCommand command, ControllerPolicy policy)
    {
        if (command is not MirrorCommand) return null;
        List<MetadataEvent> events = [];
        var result = command switch
        {
            CreateMirror create => Create(state.Image, create, events),
            ChangeMirror change => Change(state.Image, change, events),
            _ => MirrorReports.Decide(state, (MirrorReport)command, policy, events),
        };
        var applies = result.IsOk && command is not (CreateMirror { ValidateOnly: true } or ChangeMirror { ValidateOnly: true });
        return ElectionRules.AfterConfigs(state.Image, new(applies ? [.. events] : [], new MirrorCommand.Answer(result)), policy);
    }

    /// <summary>A new log of delayed records belongs to the mirror of its topic.</summary>
    public Decision After(ClusterState state, Decision decision, ControllerPolicy policy)
    {
        var created = decision.Events.OfType<TopicCreated>().Where(each => ScheduledTopic.Is(each.Topic.Name)).ToList();
        if (created.Count == 0) return decision;
        var image = decision.Events.Aggregate(state.Image, (before, change) => before.Apply(change));
        var mirrored =
            from log in created
            let topic = image.Mirrors.Topic(ScheduledTopic.IdOf(log.Topic.Id))
            where topic is { IsFollowing: true }
            select new MirroredTopicChanged(topic with { Topic = log.Topic.Id, SourceId = ScheduledTopic.IdOf(topic.SourceId) });
        return decision with { Events = [.. decision.Events, .. mirrored] };
    }

    /// <summary>Only a restore may copy from the cluster's own ID.</summary>
    public static ApiResult CheckSource(MetadataImage image, MirrorImage mirror) =>
        mirror.SourceClusterId == image.ClusterId && !mirror.IsRestore
            ? new(ErrorCode.InvalidConfig, $"A cluster can't mirror itself, or another one with the ID '{image.ClusterId}'.")
            : ApiResult.Ok;

    /// <summary>Checks a new mirror, except for what depends on its source.</summary>
    public static ApiResult CheckNew(MetadataImage image, string name, ImmutableSortedDictionary<string, string> options)
    {
        if (JobNames.Problem("Mirror", name) is { } invalid) return new(ErrorCode.InvalidRequest, invalid);
        if (!options.ContainsKey(MirrorImage.BackupUrlKey) && MirrorSettings.ProblemWith(options) is { } problem)
            return new(ErrorCode.InvalidConfig, problem);
        if (image.Mirrors.Mirror(name) is { } existing)
            return existing.State is not MirrorState.Promoted && options.SequenceEqual(existing.Options)
                ? ApiResult.Ok
                : new(ErrorCode.DuplicateResource, $"Mirror '{name}' already exists.{(existing.IsRestore ? RestoreAdvice : "")}");
        return image.Mirrors.ByName.Count < MaxInCluster
            ? ApiResult.Ok
            : new(ErrorCode.PolicyViolation, $"A cluster can have at most {MaxInCluster} mirrors.");
    }

    public static ApiResult NotFound(string name) => new(ErrorCode.ResourceNotFound, $"Mirror '{name}' does not exist.");

    /// <summary>Returns why a topic can't be promoted without force, or null if it can.</summary>
    public static string? PromotionProblem(MetadataImage image, MirroredTopic topic)
    {
        var name = image.Topic(topic.Topic)!.Name;
        foreach (var (index, partition) in image.Mirrors.PartitionsOf(topic.Topic))
            if (partition.Fault is { } fault) return $"Partition '{new TopicPartition(name, index)}': {fault.Describe(topic.Mirror)}";
        return topic.Phase is MirrorPhase.Adopting ? $"Topic '{name}' is still being compared with its source." : null;
    }

    private static ApiResult Create(MetadataImage image, CreateMirror command, List<MetadataEvent> events)
    {
        var mirror = command.Mirror;
        var result = CheckNew(image, mirror.Name, mirror.Options);
        if (!result.IsOk || image.Mirrors.Mirror(mirror.Name) is not null) return result;
        if (CheckSource(image, mirror) is { IsOk: false } rejection) return rejection;
        events.Add(new MirrorChanged(mirror));
        var adopted = command.Adopted.Select(source => source.Name).ToHashSet();
        foreach (var source in command.Adopted)
        {
            if (image.Topic(source.Name) is not { } topic) continue; // It has just been deleted, so the mirror will create it.
            if (TopicSelection.AdoptionProblem(image, topic, source, adopted) is { } problem)
                return new(ErrorCode.TopicAlreadyExists, problem);
            events.Add(new MirroredTopicChanged(new(topic.Id, mirror.Name, source.Id, MirrorPhase.Adopting)));
            if (image.Topic(ScheduledTopic.NameOf(topic.Id)) is { } delayed)
                events.Add(new MirroredTopicChanged(new(delayed.Id, mirror.Name, ScheduledTopic.IdOf(source.Id), MirrorPhase.Adopting)));
        }
        return ApiResult.Ok;
    }

    private static ApiResult Change(MetadataImage image, ChangeMirror command, List<MetadataEvent> events)
    {
        if (image.Mirrors.Mirror(command.Name) is not { } mirror)
            return command.Operation is MirrorOperation.Delete ? ApiResult.Ok : NotFound(command.Name);
        return command.Operation switch
        {
            MirrorOperation.Update when mirror.IsRestore =>
                new(ErrorCode.InvalidRequest, $"Mirror '{mirror.Name}' is a restore, so it can't be changed. Delete it and start another."),
            MirrorOperation.Promote or MirrorOperation.ForcePromote when mirror.IsRestore && !command.Topics.IsEmpty =>
                new(ErrorCode.InvalidRequest, $"Mirror '{mirror.Name}' is a restore, whose topics can be promoted only together."),
            MirrorOperation.Update when MirrorSettings.ProblemWithRedirection(mirror.Options, command.Options) is { } problem =>
                new(ErrorCode.InvalidConfig, problem),
            MirrorOperation.Update => Update(mirror, MirrorSettings.Merge(mirror.Options, command.Options), events),
            MirrorOperation.Pause => Restart(image, mirror, MirrorState.Paused, events),
            MirrorOperation.Resume => Restart(image, mirror, MirrorState.Running, events),
            MirrorOperation.Promote or MirrorOperation.ForcePromote => Promote(image, mirror, command, events),
            MirrorOperation.Delete => Delete(image, mirror, events),
            _ => new(ErrorCode.InvalidRequest, $"Unknown mirror operation {command.Operation}."),
        };
    }

    private static ApiResult Update(MirrorImage mirror, ImmutableSortedDictionary<string, string> options, List<MetadataEvent> events)
    {
        if (MirrorSettings.ProblemWith(options) is { } problem) return new(ErrorCode.InvalidConfig, problem);
        if (new MirrorSettings(options).Adopts && !new MirrorSettings(mirror.Options).Adopts)
            return new(ErrorCode.InvalidConfig, $"'{MirrorSettings.AdoptsKey.Name}' applies only when a mirror is created.");
        if (!options.SequenceEqual(mirror.Options))
            events.Add(new MirrorChanged(mirror with { Revision = mirror.Revision + 1, Options = options }));
        return ApiResult.Ok;
    }

    /// <summary>Pauses or resumes a mirror. After a resumption, the leaders detect again any fault that still shows.</summary>
    private static ApiResult Restart(MetadataImage image, MirrorImage mirror, MirrorState state, List<MetadataEvent> events)
    {
        if (mirror.State is MirrorState.Promoted) return new(ErrorCode.InvalidRequest, $"Mirror '{mirror.Name}' has been promoted.");
        foreach (var topic in image.Mirrors.TopicsOf(mirror.Name))
        {
            if (topic.Phase is MirrorPhase.Draining && !mirror.IsRestore)
                events.Add(new MirroredTopicChanged(topic with { Phase = MirrorPhase.Mirroring }));
            // Compaction on the source may since have removed the records that differ, so such a fault is never cleared.
            foreach (var (index, partition) in image.Mirrors.PartitionsOf(topic.Topic))
                if (state is MirrorState.Running && partition.Fault is { } fault && (!fault.StopsCopying || !IsCompacted(image, topic)))
                    events.Add(new MirroredPartitionChanged(topic.Topic, index, partition with { Fault = null }));
        }
        var next = state is MirrorState.Running && mirror.IsRestore ? MirrorState.Promoting : state;
        events.Add(new MirrorChanged(mirror with { Revision = mirror.Revision + 1, State = next }));
        return ApiResult.Ok;
    }

    /// <summary>A mirror always sets the policy on the topic itself.</summary>
    private static bool IsCompacted(MetadataImage image, MirroredTopic topic) => image.Topic(topic.Topic)!.Name is var name
        && (image.RoleOf(name).Kind is TopicKind.Queue || image.ConfigsOf(ConfigResource.Topic(name))
            .GetValueOrDefault(TopicConfigs.CleanupPolicy, "").Contains("compact", StringComparison.Ordinal));

    private static ApiResult Promote(MetadataImage image, MirrorImage mirror, ChangeMirror command, List<MetadataEvent> events)
    {
        var isForced = command.Operation is MirrorOperation.ForcePromote;
        var topics = command.Topics.IsEmpty ? image.Mirrors.TopicsOf(mirror.Name) : [];
        foreach (var name in command.Topics.Distinct())
        {
            if (image.Topic(name) is not { } found || image.Mirrors.Topic(found.Id) is not { } topic || topic.Mirror != mirror.Name)
                return new(ErrorCode.ResourceNotFound, $"Mirror '{mirror.Name}' has no topic '{name}'.");
            if (TopicSelection.HasOwner(image.RoleOf(name).Kind) && topic.Phase < MirrorPhase.Sealing)
                return new(
                    ErrorCode.InvalidRequest,
                    $"Topic '{name}' belongs to a queue or an exchange, whose targets must be writable too. Promote the whole mirror.");
            topics.Add(topic);
            if (image.Mirrors.Topic(ScheduledTopic.IdOf(found.Id)) is { } delayed) topics.Add(delayed);
        }
        topics = [.. topics.Distinct().Where(topic => topic.Phase < MirrorPhase.Sealing)];
        if (!isForced && mirror.State is MirrorState.Paused)
            return new(ErrorCode.InvalidRequest, $"Mirror '{mirror.Name}' is paused. Resume it first, or force the promotion.");
        foreach (var topic in topics)
        {
            if (!isForced && PromotionProblem(image, topic) is { } problem) return new(ErrorCode.InvalidRequest, problem);
            var phase = isForced ? MirrorPhase.Sealing : MirrorPhase.Draining;
            if (topic.Phase != phase) events.Add(new MirroredTopicChanged(topic with { Phase = phase }));
        }
        var state = isForced ? MirrorState.Promoted : MirrorState.Promoting;
        var options = isForced && mirror.IsRestore ? mirror.Options.SetItem(MirrorOption.IncompleteKey, "true") : mirror.Options;
        if (command.Topics.IsEmpty && mirror.State < state)
            events.Add(new MirrorChanged(mirror with { State = state, Options = options }));
        return ApiResult.Ok;
    }

    private static ApiResult Delete(MetadataImage image, MirrorImage mirror, List<MetadataEvent> events)
    {
        if (mirror is { IsRestore: true, State: not MirrorState.Promoted })
        {
            // The topics of an incomplete restore hold nothing that isn't in the backup.
            var edit = new RouteEdit(image);
            CopiedOwners.Delete(edit, image.Mirrors.TopicsOf(mirror.Name).ConvertAll(topic => image.Topic(topic.Topic)!));
            events.AddRange(edit.Finish());
        }
        else if (image.Mirrors.TopicsOf(mirror.Name).Find(topic => topic.IsReadOnly) is { } readOnly)
            return new(
                ErrorCode.InvalidRequest,
                $"Mirror '{mirror.Name}' still has read-only topics, such as '{image.Topic(readOnly.Topic)!.Name}'. To keep them, "
                + "promote the mirror. To discard them, pause the mirror and delete the topics.");
        events.Add(new MirrorDeleted(mirror.Name));
        return ApiResult.Ok;
    }
}
