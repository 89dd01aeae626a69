using System.Runtime.CompilerServices;
using ActorBroker.Replicas;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Tests.Broker.Kafka;

/// <summary>The replicas' mailbox, which also counts the messages that fetches send to the replicas of one actor system.</summary>
internal sealed class CountingMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<CountingMailbox.Counting>
{
    private static readonly ConditionalWeakTable<ActorSystem, StrongBox<int>> Counts = [];

    public static Config Dispatchers { get; } = ConfigurationFactory
        .ParseString($"{ReplicaDispatchers.Partition}.mailbox-type = \"{typeof(CountingMailbox).AssemblyQualifiedName}\"")
        .WithFallback(TestDispatchers.Config);

    public static int FetchMessagesOf(ActorSystem system) => Volatile.Read(ref Counts.GetOrCreateValue(system).Value);

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Counting(Counts.GetOrCreateValue(system));

    internal sealed class Counting(StrongBox<int> count) : IMessageQueue, IUnboundedMessageQueueSemantics
    {
        private readonly ReadsFirstMailbox.ReadsFirstQueue _queue = new();

        public bool HasMessages => _queue.HasMessages;

        public int Count => _queue.Count;

        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            if (envelope.Message is ReadRequest or ReadRequest.DelayFetch or ReadRequest.EndFetchDelay)
                Interlocked.Increment(ref count.Value);
            _queue.Enqueue(receiver, envelope);
        }

        public bool TryDequeue(out Envelope envelope) => _queue.TryDequeue(out envelope);

        public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);
    }
}
