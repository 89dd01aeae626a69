using ActorBroker.Appending;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Shares;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Reading;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>Writes records that a share group has discarded to its dead-letter topic (KIP-1191), whose leader may be another broker. Then
/// it sends <see cref="Written"/> to its parent and stops.</summary>
/// <remarks>If the topic accepts no records for <see cref="LongestAttempt"/>, the rest is only logged, because it would block the group.
/// The same applies to a single record that the topic refuses. The records stay in their own topic.</remarks>
internal sealed class DeadLetterWriter : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan LongestAttempt = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The writer reads this many bytes at a time, and holds about as many bytes of letters.</summary>
    private const int RoundBytes = 1 << 20;

    private readonly ShareKey _key;
    private readonly TopicPartition _source;
    private readonly DeadLetters _letters;
    private readonly ShareConfigValues _configs;
    private readonly SharesEnvironment _environment;
    private readonly LogReader _reader;
    private readonly RecordWriter _writer;
    private readonly KnownRules _rules;
    private readonly TimeSpan _patience;
    private TimeSpan _lastProgress;

    /// <summary>The first record that is not in the dead-letter topic yet. The next field is the offset after the records that are being
    /// written.</summary>
    private Offset _next;
    private Offset _roundEnd;

    /// <summary>Reports the end of the work to the parent.</summary>
    /// <param name="HasFailed">True if the topic can't be used now, so that the last records are only logged.</param>
    public sealed record Written(DeadLetters Letters, bool HasFailed);

    private sealed record Retry;

    /// <param name="isPatient">If true, the writer retries for <see cref="LongestAttempt"/>. Otherwise it tries once.</param>
    public static Props Props(
        ShareKey key, Leadership source, DeadLetters letters, ShareConfigValues configs, SharesEnvironment environment, bool isPatient) =>
        Akka.Actor.Props.Create(() => new DeadLetterWriter(key, source, letters, configs, environment, isPatient))
            .WithDispatcher(ReplicaDispatchers.Log);

    public DeadLetterWriter(
        ShareKey key, Leadership source, DeadLetters letters, ShareConfigValues configs, SharesEnvironment environment, bool isPatient)
    {
        (_key, _source, _letters, _configs, _environment) = (key, source.Log.Partition, letters, configs, environment);
        (_patience, _lastProgress, _next) = (isPatient ? LongestAttempt : TimeSpan.Zero, Now, letters.First);
        _reader = new(source, Self, environment.Log) { MaxBytes = RoundBytes };
        _writer = new(
            environment.Appender, Self, environment.Time, environment.WriteTimeout, (_, record, why) => LogMissing(record.Offset, why));
        _rules = new(environment.Self, environment.Metadata, environment.Settings);
        Receive<Retry>(_ => Continue());
        Receive<LogReader.Request>(request =>
        {
            if (_reader.IsReady(request)) Send();
        });
        Receive<RecordWriter.Append>(append =>
        {
            var outcome = _writer.Answered(append);
            if (outcome is RecordWriter.Outcome.Failed) GiveUp(append.Problem);
            else if (outcome is RecordWriter.Outcome.Retriable) Repeat(append.Problem);
            else if (_writer.IsDone) EndRound();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _environment.Time.MonotonicNow();

    protected override void PreStart() => Continue();

    protected override void PostStop() => _reader.Dispose();

    private void Continue()
    {
        if (DeadLetterTopic.ProblemWith(_configs.DeadLetterTopic, _environment.Metadata.Current) is { } problem) GiveUp(problem);
        else if (_writer.IsDone) _reader.Read(_next);
        else _writer.Retry();
    }

    private void Send()
    {
        if (_environment.Metadata.Current.Topic(_configs.DeadLetterTopic) is not { } topic)
        {
            GiveUp("the topic does not exist");
            return;
        }
        if (_reader.Answer.LogStart > _next) // Retention has deleted these records.
            LogMissing(_next, Offset.Min(_reader.Answer.LogStart + -1, _letters.Last), "they have been deleted");
        _writer.Begin();
        _roundEnd = AddLetters(new(topic.Name, DeadLetterTopic.PartitionFor(topic, _key.Partition)));
        _writer.Send();
        if (!_writer.IsDone) return;
        if (_roundEnd > _next) EndRound();
        else Repeat($"the record can't be read: {_reader.Answer.Error}");
    }

    /// <returns>The offset after the last record that was examined.</returns>
    private Offset AddLetters(TopicPartition target)
    {
        var rules = _rules.Of(target.Topic);
        var maker = new DeadLetter(_key.Group, _source, target.Topic, _configs.CopiesDeadLetters, rules.RequiresKeys);
        var bytes = 0L;
        foreach (var batch in _reader.Batches)
        {
            if (batch.Header.BaseOffset > _letters.Last) break;
            if (batch.Header.Attributes.IsControl) continue;
            try
            {
                using var records = RecordBatchReader.Open(batch.Bytes, TopicRecordRules.Default.MaxDecompressedBytes);
                foreach (var record in records)
                {
                    if (record.Offset < _next) continue;
                    if (record.Offset > _letters.Last || bytes >= RoundBytes) return record.Offset;
                    if (maker.Of(record, _letters, _writer.BeganMs) is not { } letter)
                    {
                        LogMissing(record.Offset, "the record has been there before, and would circle for ever");
                        continue;
                    }
                    bytes += letter.MaxBytes;
                    // The new headers may make a record too large. Then compression can save the letter, and each client reads gzip.
                    var codec = batch.Header.Attributes.Codec;
                    var mayBeTooLarge = codec is CompressionCodec.None
                        && letter.MaxBytes + RecordBatchHeader.SizeBytes > rules.MaxBatchBytes;
                    _writer.Add(target, rules, letter, mayBeTooLarge ? CompressionCodec.Gzip : codec);
                }
            }
            catch (RecordFormatException e) // An earlier version has stored this batch unread, so another attempt would not help.
            {
                LogMissing(Offset.Max(batch.Header.BaseOffset, _next), Offset.Min(batch.Header.LastOffset, _letters.Last), e.Message);
            }
        }
        return _reader.Position;
    }

    private void EndRound()
    {
        (_next, _lastProgress) = (_roundEnd, Now);
        if (_next <= _letters.Last) Continue();
        else End(hasFailed: false);
    }

    private void Repeat(string why)
    {
        if (Now - _lastProgress >= _patience) GiveUp(why);
        else Timers.StartSingleTimer(new Retry(), new Retry(), RetryDelay);
    }

    private void GiveUp(string why)
    {
        LogMissing(_writer.Unfinished.FirstOrDefault()?.Offset ?? _next, _letters.Last, why);
        End(hasFailed: true);
    }

    private void LogMissing(Offset offset, string why) => LogMissing(offset, offset, why);

    private void LogMissing(Offset first, Offset last, string why) =>
        Log.NoDeadLetters(_environment.Log, _source, first, last, _key.Group, _configs.DeadLetterTopic, why);

    private void End(bool hasFailed)
    {
        Context.Parent.Tell(new Written(_letters, hasFailed));
        Context.Stop(Self);
    }
}
