using ActorBroker.Journal.Epochs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas.Fetching;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Replicas;

/// <summary>
/// Fails requests that were sent to a replica or coordinator that has since stopped. The client then rediscovers the leader; without a
/// response, its connection would hang.
/// </summary>
internal sealed class UndeliveredRequests : ReceiveActor
{
    public UndeliveredRequests()
    {
        Receive<DeadLetter>(deadLetter =>
        {
            // This is an answer to a reader that has stopped meanwhile.
            if (deadLetter.Message is ReadRequest { IsAnswered: true } read) read.Release();
            else Refuse(deadLetter.Message, ErrorCode.NotLeaderOrFollower, deadLetter.Sender);
        });
        Context.System.EventStream.Subscribe(Self, typeof(DeadLetter));
    }

    public static Props Props() => Akka.Actor.Props.Create(() => new UndeliveredRequests());

    /// <summary>Answers a request that no replica will handle.</summary>
    public static void Refuse(object message, ErrorCode error, IActorRef sender)
    {
        switch (message)
        {
            case AppendRequest { IsAnswered: false } append: append.Refused(error); break;
            case ReadRequest { IsAnswered: false } read: read.Refuse(error); break;
            case ReadRequest.DelayFetch delay: delay.Request.Progress(long.MaxValue); break;
            case FetchedPartition fetched: fetched.Refuse(); break;
            case IAwaitedRequest request: request.RefuseUndelivered(error, sender); break;
            case Replica.DescribeProducers: sender.Tell(new Replica.ProducersDescribed(error, []), ActorRefs.NoSender); break;
            case Replica.DescribeLog: sender.Tell(new Replica.LogDescribed(error), ActorRefs.NoSender); break;
            case Replica.FindOffset: sender.Tell(Replica.OffsetFound.Refused(error), ActorRefs.NoSender); break;
            case ReadKeyRequest: sender.Tell(new ReadKeyResponse(error), ActorRefs.NoSender); break;
            case Replica.FindEpochEnd: sender.Tell(new Replica.EpochEndFound(error, EpochEnd.Unknown), ActorRefs.NoSender); break;
            case Replica.DeleteRecords: sender.Tell(new Replica.RecordsDeleted(error, Offset.None), ActorRefs.NoSender); break;
            case Replica.RepairStep: sender.Tell(new Replica.RepairStepDone(false), ActorRefs.NoSender); break;
            case Replica.ReplaceSegments replace:
                sender.Tell(new Replica.SegmentsReplaced(replace.By, false), ActorRefs.NoSender);
                break;
            default: break; // The sender does not wait for an answer, or has a timeout.
        }
    }
}

/// <summary>A request to an actor above the kernel whose sender waits without a timeout. <see cref="UndeliveredRequests"/> rejects it if
/// that actor has stopped.</summary>
internal interface IAwaitedRequest
{
    /// <param name="error">The error that a replica would return.</param>
    void RefuseUndelivered(ErrorCode error, IActorRef sender);
}
