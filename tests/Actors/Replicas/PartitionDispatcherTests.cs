using ActorBroker.Replicas;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Tests.Actors.Replicas;

public sealed class PartitionDispatcherTests : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly ActorSystem _system = ActorSystem.Create("dispatcher", ConfigurationFactory.ParseString(
        $"slow-mailbox.mailbox-type = \"{typeof(SlowMailbox).AssemblyQualifiedName}\"").WithFallback(TestDispatchers.Config));

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    /// <summary>Steps: a thread finds the mailbox of a replica, and pauses; the replica ends; the thread adds its request to the
    /// mailbox. No actor reads that mailbox any more, and without an answer a client would wait forever.</summary>
    [Fact]
    public async Task A_request_that_reaches_the_mailbox_after_the_actor_has_ended_is_answered()
    {
        // When it answers, it also receives dead letters.
        await _system.ActorOf(UndeliveredRequests.Props()).Ask<ActorIdentity>(new Identify(null), MaxWait);
        var actor = _system.ActorOf(
            Props.Create(() => new Idle()).WithDispatcher(ReplicaDispatchers.Partition).WithMailbox("slow-mailbox"));
        // Before the actor has started, Akka keeps its messages outside of the mailbox.
        await actor.Ask<ActorIdentity>(new Identify(null), MaxWait);
        var append = TestAppend.Of(1);
        var sending = Task.Run(() => actor.Tell(append, ActorRefs.NoSender));
        Assert.True(SlowMailbox.IsReached.Wait(MaxWait));
        await actor.GracefulStop(MaxWait);
        SlowMailbox.MayEnter.Set();
        await sending;
        Assert.Equal(Protocol.ErrorCode.NotLeaderOrFollower, (await append.Reply).Error);
    }

    [Fact]
    public async Task Replicas_have_the_mailbox_with_reads_first()
    {
        var actor = _system.ActorOf(Props.Create(() => new Idle()).WithDispatcher(ReplicaDispatchers.Partition));
        await actor.Ask<ActorIdentity>(new Identify(null), MaxWait);
        var cell = (ActorCell)((ActorRefWithCell)actor).Underlying!;
        Assert.IsType<ReadsFirstMailbox.ReadsFirstQueue>(cell.Mailbox!.MessageQueue);
    }

    private sealed class Idle : UntypedActor
    {
        protected override void OnReceive(object message)
        {
        }
    }

    /// <summary>A thread that adds an append waits until the test sets <see cref="MayEnter"/>.</summary>
    public sealed class SlowMailbox(Settings settings, Config config) : MailboxType(settings, config)
    {
        public static readonly ManualResetEventSlim IsReached = new(), MayEnter = new();

        public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Queue();

        private sealed class Queue : IMessageQueue
        {
            private readonly UnboundedMessageQueue _queue = new();

            public bool HasMessages => _queue.HasMessages;

            public int Count => _queue.Count;

            public void Enqueue(IActorRef receiver, Envelope envelope)
            {
                if (envelope.Message is AppendRequest)
                {
                    IsReached.Set();
                    MayEnter.Wait(MaxWait);
                }
                _queue.Enqueue(receiver, envelope);
            }

            public bool TryDequeue(out Envelope envelope) => _queue.TryDequeue(out envelope);

            public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);
        }
    }
}
