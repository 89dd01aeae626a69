using ActorBroker.Appending;
using ActorBroker.Core.Shares;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;

namespace ActorBroker.Sinks;

/// <summary>Makes one attempt to write a refused record to the sink's dead-letter topic. Then it sends <see cref="Ended"/> to its parent
/// and stops. The letter has the headers of the letters of share groups, so the commands <c>dlq</c> work with it.</summary>
internal sealed class SinkDeadLetter : ReceiveActor
{
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(10);

    /// <param name="Problem">Why the topic does not have the letter, or null if it has.</param>
    public sealed record Ended(Offset Offset, string Cause, string? Problem);

    /// <param name="cause">Why the target has not accepted the record.</param>
    public static Props Props(
        Sink sink, TopicPartition source, RecordCopy record, int attempts, string cause, SinksEnvironment environment) =>
        Akka.Actor.Props.Create(() => new SinkDeadLetter(sink, source, record, attempts, cause, environment))
            .WithDispatcher(PartitionSink.Dispatcher);

    public SinkDeadLetter(Sink sink, TopicPartition source, RecordCopy record, int attempts, string cause, SinksEnvironment environment)
    {
        var (topic, metadata) = (sink.DeadLetterTopic!, environment.Replicas.Metadata);
        string? refusal = null;
        var writer = new RecordWriter(environment.Appender, Self, environment.Time, WriteTimeout, (_, _, why) => refusal = why);
        Receive<RecordWriter.Append>(append => End(writer.Answered(append) is RecordWriter.Outcome.Progress ? refusal : append.Problem));
        if (Send() is { } problem) End(problem);

        string? Send()
        {
            var image = metadata.Current;
            if (DeadLetterTopic.ProblemWith(topic, image) is { } unusable) return unusable;
            var rules = new KnownRules(environment.Self, metadata, environment.Settings).Of(topic);
            writer.Begin();
            var maker = new DeadLetter(sink.Group, source, topic, copies: true, rules.RequiresKeys);
            if (maker.Of(record.View, attempts, $"The sink failed: {cause}.", writer.BeganMs) is not { } letter)
                return "the record has been there before, and would circle for ever";
            // The new headers may make a record too large. Then compression can save the letter, and each client reads gzip.
            var codec = letter.MaxBytes + RecordBatchHeader.SizeBytes > rules.MaxBatchBytes ? CompressionCodec.Gzip : CompressionCodec.None;
            writer.Add(new(topic, DeadLetterTopic.PartitionFor(image.Topic(topic)!, source.Partition)), rules, letter, codec);
            writer.Send();
            return refusal;
        }

        void End(string? why)
        {
            Context.Parent.Tell(new Ended(record.Offset, cause, why));
            Context.Stop(Self);
        }
    }
}
