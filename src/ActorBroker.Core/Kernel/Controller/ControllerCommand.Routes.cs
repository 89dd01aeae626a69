using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

internal abstract partial record ControllerCommand
{
    /// <summary>Changes queues, exchanges or bindings. Each such command is safe to repeat, and gets a
    /// <see cref="RoutesResponse"/>.</summary>
    public abstract record ChangeRoutes : ControllerCommand
    {
        /// <summary>Names the change for the audit log.</summary>
        public string Describe() => this switch
        {
            DeclareQueue c => $"declaration of queue {c.Queue.Name}",
            DeleteQueue c => $"deletion of queue {c.Name}",
            DeclareExchange c => $"declaration of exchange {c.Exchange.Name}",
            CreateInbox c => $"creation of exchange {c.Topic.Name}",
            DeleteExchange c => $"deletion of exchange {c.Name}",
            Bind c => $"binding of exchange {c.Exchange} to {c.Binding.Target}",
            Unbind c => $"removal of a binding of exchange {c.Exchange} to {c.Binding.Target}",
            ChangePolicy c => $"{(c.Policy is null ? "deletion" : "change")} of policy '{c.Name}' in vhost '{c.VirtualHost}'",
            _ => GetType().Name,
        };
    }

    /// <summary>Also succeeds if a queue of that name exists. The sender then compares the two queues.</summary>
    [Message("declare-queue")]
    public sealed record DeclareQueue(QueueImage Queue) : ChangeRoutes
    {
        /// <summary>True if the user may alter and delete the topic of that name. A durable queue then adopts the topic if it was
        /// auto-created, and takes its id.</summary>
        [Tag(0)]
        public bool MayAdopt { get; init; }

        /// <inheritdoc cref="QueueSettings.KeepsDeadLetters"/>
        [Tag(1)]
        public bool KeepsDeadLetters
        {
            get => Queue.Settings.KeepsDeadLetters;
            init => Queue = Queue.KeepingDeadLetters(value);
        }

        [Tag(2)]
        public ExtendedQueueSettings? Extended
        {
            get => ExtendedQueueSettings.Of(Queue.Settings);
            init => Queue = value?.ApplyTo(Queue) ?? Queue;
        }
    }

    /// <summary>Changes nothing if the queue of that name has another id.</summary>
    [Message("delete-queue")]
    public sealed record DeleteQueue(string Name, TopicId Id) : ChangeRoutes;

    /// <summary>Also succeeds if an exchange of that name exists. The sender then compares the two exchanges.</summary>
    /// <param name="InboxId">A random id for <see cref="ExchangeImage.DelayTopic"/>.</param>
    [Message("declare-exchange")]
    public sealed record DeclareExchange(ExchangeImage Exchange, TopicId InboxId) : ChangeRoutes;

    /// <summary>Creates the inbox topic of an exchange, and the exchange unless a client has declared it.</summary>
    /// <param name="Alternate">The topic for records that match no binding, or null.</param>
    /// <param name="MayAdopt">True if the user may alter and delete the topic, so that an auto-created topic becomes the inbox.</param>
    [Message("create-inbox")]
    public sealed record CreateInbox(
        NewTopic Topic, ExchangeType Type, string? Alternate, ImmutableArray<BindingImage> Bindings, bool MayAdopt) : ChangeRoutes
    {
        /// <summary>The user whose quota pays for the routed copies.</summary>
        [Tag(0)] public string User { get; init; } = "";
    }

    /// <param name="IfUnused">True if the controller must refuse to delete an exchange that has bindings.</param>
    [Message("delete-exchange")]
    public sealed record DeleteExchange(string Name, bool IfUnused) : ChangeRoutes;

    /// <param name="Policy">The policy with this host and name, or null to delete it. That also succeeds if it does not exist.</param>
    [Message("change-policy")]
    public sealed record ChangePolicy(string VirtualHost, string Name, PolicyImage? Policy) : ChangeRoutes;

    [Message("bind")]
    public sealed record Bind(string Exchange, BindingImage Binding) : ChangeRoutes;

    /// <summary>Also succeeds if the binding, its exchange or its target does not exist.</summary>
    [Message("unbind")]
    public sealed record Unbind(string Exchange, BindingImage Binding) : ChangeRoutes;
}

/// <param name="Result">UNKNOWN_TOPIC_OR_PARTITION means that an exchange or a target is missing, POLICY_VIOLATION means a limit,
/// and BROKER_NOT_AVAILABLE means that a later attempt can succeed.</param>
[Message("change-routes")]
internal sealed record RoutesResponse(ApiResult Result) : ControllerResponse;
