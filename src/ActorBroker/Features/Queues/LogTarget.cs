using ActorBroker.Appending;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Appends messages to a partition: that of a durable queue, or of a topic that is bound to an exchange.</summary>
/// <param name="queue">The queue, or null for a topic.</param>
internal sealed class LogTarget(QueuePublisher publisher, TopicId topic, TopicPartition partition, QueueImage? queue)
    : PublishTarget(publisher, (topic, partition.Partition)), ICanTell
{
    /// <summary>A failover ends within this many attempts, so it causes no warning.</summary>
    private const int QuietFailures = 100;

    private static readonly TimeSpan AppendTimeout = TimeSpan.FromSeconds(30);

    private RecordWriter? _writer;

    /// <summary>The writer has this many of the batch's first messages.</summary>
    private int _writing;
    private int _failures;

    /// <summary>True while the queue has reserved room for the messages that are being written.</summary>
    private bool _isAdmitted;

    public sealed record Written(QueuePublisher Publisher, LogTarget PublishTarget, RecordWriter.Append Append) : ISignal;

    private LocalQueues Queues => Publisher.Queues;

    private bool IsDeleted => Queues.Image.Topic(topic) is null;

    public override void Send()
    {
        // A policy may have changed the queue's limits.
        if (queue is not null && Queues.Image.Queue(queue.Name) is { } current && current.Id == topic) queue = current;
        if (queue is null || !queue.Settings.RejectsPublish || !queue.Settings.HasLengthLimit()) Write(Batch.Length);
        else Ask(AdmitRequest, Admitted);
    }

    public void Answered(RecordWriter.Append append)
    {
        var writer = _writer!;
        var outcome = writer.Answered(append);
        if (outcome is RecordWriter.Outcome.Progress)
        {
            _failures = 0;
            if (!writer.IsDone) return;
            Release();
            End(_writing);
            return;
        }

        Release();
        _writer = null;
        var unfinished = writer.Unfinished.First();
        var stored = 0;
        while (Batch[stored].Record != unfinished) stored++;
        Failed(append.Problem);
        if (outcome is RecordWriter.Outcome.Retriable || IsDeleted) End(stored, pauses: true);
        else Refuse(stored, new(append.Error, append.Problem));
    }

    /// <summary>The writer sends its answers here, from any thread.</summary>
    void ICanTell.Tell(object message, IActorRef sender) =>
        Publisher.Owner.Tell(new Written(Publisher, this, (RecordWriter.Append)message), sender);

    private void Ask(Func<long, QueueMessage> request, Action<QueueResponse> answered) => Publisher.Requests.Ask(
        () => QueuePlace.Of(queue!, Queues.Image), request, TimeSpan.MaxValue, (answer, _) =>
        {
            if (answer.Error is QueueError.None) answered(answer);
            else EndDeleted();
        });

    private QueueMessage.Request AdmitRequest(long id) =>
        new(id, QueueOperation.Admit) { BodyBytes = Array.ConvertAll(Records(), record => record.View.Value.Length) };

    private void Admitted(QueueResponse answer)
    {
        if (answer.Messages > 0)
        {
            _isAdmitted = true;
            Write((int)answer.Messages);
        }
        else if (queue!.Settings is { DeadLettersRejected: true, DeadLetterExchange: not null })
        {
            Shorten(Batch.Length - answer.Deferred);
            Ask(id => new QueueMessage.Enqueue(id, IsReply: false, Records()) { AreRejected = true }, taken => End(queue, taken));
        }
        else End(queue, answer);
    }

    private void Release()
    {
        if (_isAdmitted && QueuePlace.Of(queue!, Queues.Image) is { Address.Broker.IsNone: false } place)
            Publisher.Requests.Send(place.Address, new QueueMessage.Request(0, QueueOperation.Release));
        _isAdmitted = false;
    }

    private void Write(int count)
    {
        SetBlocked(false);
        if (IsDeleted)
        {
            EndDeleted();
            return;
        }

        if (Queues.Image.Partition(partition) is { IsUnwritable: true })
        {
            Failed($"{(queue is null ? $"{partition}" : $"queue '{queue.DisplayName()}'")} has no leader, or too few in-sync replicas");
            Release();
            End(0, pauses: true);
            return;
        }

        var rules = Publisher.Rules.Of(partition.Topic);
        _writer ??= new(Queues.Parts.Appender, this, Queues.Parts.Environment.Time, AppendTimeout, Refused)
        {
            WritesDeadLetters = Publisher.MovesMessages,
        };
        _writer.Begin();
        foreach (var publication in Batch[..(_writing = count)]) _writer.Add(partition, rules, publication.Record, CompressionCodec.None);
        _writer.Send();
        if (!_writer.IsDone) return;
        Release();
        End(count);
    }

    private void Failed(string problem)
    {
        if (++_failures > QuietFailures && Queues.Stalls.Occurred(out _)) Log.PublishWaits(Queues.Log, problem);
    }

    private void Refused(string name, RecordCopy record, string why)
    {
        foreach (var publication in Batch)
            if (publication.Record == record)
                publication.Result = new(ErrorCode.InvalidRecord, $"{Queues.Image.DisplayNameOf(name)} rejected the message: {why}");
    }
}
