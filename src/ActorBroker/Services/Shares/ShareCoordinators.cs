using System.Collections.Immutable;
using ActorBroker.Appending;
using ActorBroker.Coordinators;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.DeadLetters;
using ActorBroker.Leading;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using static ActorBroker.Retention.ConsumedMessages;

namespace ActorBroker.Shares;

/// <summary><c>/user/broker/shares</c>: starts a <see cref="ShareCoordinator"/> for each partition of <c>__share_group_state</c> that this
/// broker leads. Sends each message for a group to its coordinator, which may be on another broker.</summary>
internal sealed class ShareCoordinators : CoordinatorRunner
{
    private readonly SharesEnvironment _environment;

    public static Props Props(SharesEnvironment environment) => Akka.Actor.Props.Create(() => new ShareCoordinators(environment));

    public ShareCoordinators(SharesEnvironment environment)
        : base(environment.Self, environment.Replicas, new(TopicImage.ShareGroupState), environment.Log)
    {
        _environment = environment;
        Receive<ShareMessages.IForGroup>(Send);
        Receive<FindConsumed>(find => Coordinators.Forward(find, environment.Metadata));
    }

    protected override Props CoordinatorOf(Leadership leadership) => ShareCoordinator.Props(leadership, _environment);

    protected override void Updated(MetadataImage before, ImmutableArray<TopicChange> changes)
    {
        ImmutableArray<TopicId> deleted = [.. changes.Where(topic => topic.Now is null).Select(topic => topic.Id)];
        if (!deleted.IsEmpty) TellAll(new ShareCoordinator.TopicsDeleted(deleted));
    }

    private void Send(ShareMessages.IForGroup message)
    {
        var error = Coordinators.Send(message.Group, message, Sender, _environment.Self, _environment.Metadata, _environment.BrokerAt);
        if (error is not ErrorCode.None) message.Refuse(error, Sender);
    }
}

/// <summary>What the actors of share groups on a broker share.</summary>
/// <param name="BrokerAt">Returns the <see cref="ShareCoordinators"/> of a broker, or null if its node is not known.</param>
internal sealed record SharesEnvironment(
    BrokerId Self, BrokerSettings Settings, LocalReplicas Replicas, MetadataCache Metadata, LogAppender Appender,
    Func<BrokerId, ICanTell?> BrokerAt, DeadLetterEnvironment DeadLetters, TimeProvider Time, ILogger Log)
{
    public int LoadBufferBytes { get; } = BrokerConfigs.ShareCoordinatorLoadBufferSize.Of(Settings);

    /// <summary>How long a state may wait for the replicas.</summary>
    public TimeSpan WriteTimeout { get; } = BrokerConfigs.ShareCoordinatorWriteTimeout.Of(Settings);
}
