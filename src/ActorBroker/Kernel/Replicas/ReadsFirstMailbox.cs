using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Replicas;

/// <summary>
/// The replica mailbox, which prioritizes reads over all other messages. A connection can have hundreds of appends in flight but only one
/// fetch, so with a single queue, consumers and followers would wait behind every producer's appends.
/// </summary>
/// <remarks>After <see cref="MaxReads"/> reads in a row another message follows, so that very many readers can't stop the replica's other
/// work.</remarks>
internal sealed class ReadsFirstMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<ReadsFirstMailbox.ReadsFirstQueue>
{
    internal const int MaxReads = 16;

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new ReadsFirstQueue();

    internal sealed class ReadsFirstQueue : IMessageQueue, IUnboundedMessageQueueSemantics
    {
        private readonly UnboundedMessageQueue _reads = new();
        private readonly UnboundedMessageQueue _others = new();
        private int _readsInARow;

        public bool HasMessages => _reads.HasMessages || _others.HasMessages;

        public int Count => _reads.Count + _others.Count;

        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            // A read to the log's end, which loads a group's offsets, must find the appends that were sent before it.
            var isRead = envelope.Message is ReadRequest { ToLogEnd: false } or ReadRequest.DelayFetch or ReadRequest.EndFetchDelay;
            (isRead ? _reads : _others).Enqueue(receiver, envelope);
        }

        public bool TryDequeue(out Envelope envelope)
        {
            if (_readsInARow < MaxReads && _reads.TryDequeue(out envelope))
            {
                _readsInARow++;
                return true;
            }
            _readsInARow = 0;
            return _others.TryDequeue(out envelope) || _reads.TryDequeue(out envelope);
        }

        public void CleanUp(IActorRef owner, IMessageQueue deadletters)
        {
            _reads.CleanUp(owner, deadletters);
            _others.CleanUp(owner, deadletters);
        }
    }
}
