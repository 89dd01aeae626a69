using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Delivery;

namespace ActorBroker.Client.Sharding;

/// <summary>The worker of a key, which relays records to its entity. Each record has its own child as the reply address, so a second answer
/// to a record that was sent twice can't confirm the next record.</summary>
/// <typeparam name="T">What the entity gets in a delivery.</typeparam>
internal sealed class EntityRelay<T> : ReceiveActor
{
    public static Props Props(IActorRef region, string entity, TimeSpan resendAfter) =>
        Akka.Actor.Props.Create(() => new EntityRelay<T>(region, entity, resendAfter));

    public EntityRelay(IActorRef region, string entity, TimeSpan resendAfter) => Receive<ConsumerController.Delivery<T>>(
        delivery => Context.ActorOf(Akka.Actor.Props.Create<Resender>(region, entity, resendAfter, delivery)));

    /// <summary>Sends one record until the entity answers. After the time limit of the record, its parent is stopped.</summary>
    private sealed class Resender(IActorRef region, string entity, TimeSpan resendAfter, ConsumerController.Delivery<T> delivery)
        : UntypedActor
    {
        private static readonly TimeSpan LongestWait = TimeSpan.FromHours(1);

        private TimeSpan _wait = resendAfter;

        protected override void PreStart() => Send();

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case ConsumerController.Confirmed or Status.Failure or Rejected:
                    delivery.ConfirmTo.Tell(message);
                    Context.Stop(Self);
                    break;
                case Akka.Actor.ReceiveTimeout:
                    if (_wait < LongestWait) _wait *= 2;
                    Send();
                    break;
                default:
                    Unhandled(message);
                    break;
            }
        }

        private void Send()
        {
            region.Tell(new ShardingEnvelope(
                entity, new ConsumerController.Delivery<T>(delivery.Message, Self, delivery.ProducerId, delivery.SeqNr)));
            SetReceiveTimeout(_wait);
        }
    }
}
