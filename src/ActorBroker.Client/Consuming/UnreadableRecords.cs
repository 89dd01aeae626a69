namespace ActorBroker.Client.Consuming;

/// <summary>Applies a consumer's <see cref="FailurePolicy"/> to records that can't be deserialized. While a record waits for its next
/// attempt or for its dead letter to be stored, its partition is paused, and the consumer reads the other partitions.</summary>
internal sealed class UnreadableRecords(ConsumerPartitions partitions, FailureHandler failures, TimeProvider time) : IDisposable
{
    private readonly CancellationTokenSource _closed = new();

    /// <summary>Handles a failed attempt to deserialize the current record. Afterwards the reader is past the record, or stopped at it.
    /// The application must have finished the earlier records, unless the consumer tracks them.</summary>
    /// <param name="isLoop">Whether the application's own loop is reading. It would seem to hang if it were not told about a record that
    /// is retried without a limit.</param>
    /// <exception cref="DeserializationException">The policy stops the consumer, or a loop's record is retried without a limit. The
    /// consumer stays at the record.</exception>
    public void Handle(FetchedRecords from, Exception cause, bool isLoop)
    {
        var bytes = ConsumedRecord.Copy(from);
        var record = bytes.ToRecord();
        var partition = from.Owner!; // Only share groups read records without an owner.
        var earlier = partitions.FailureAt(partition, bytes.Offset);
        var failure = RecordFailure.After(earlier, cause, failures.Policy);
        // A pattern can match the dead-letter topic, whose records would otherwise be copied to it forever.
        if (failure.Action == FailureAction.DeadLetter && record.Topic == failures.Policy.DeadLetterTopic)
            failure = failure with { Action = FailureAction.Stop };
        failures.Report(record, failure);
        if (failure.Action == FailureAction.Stop) throw Unreadable();

        if (failure.Action == FailureAction.Skip)
        {
            from.Accept(bytes.Offset);
            from.Finish();
            return;
        }
        if (!partitions.TryBackOff(from, bytes.Offset, failure)) return;
        if (failure.Action == FailureAction.DeadLetter)
        {
            _ = DeadLetterAsync(from, partition, record, failure); // It does not throw.
            return;
        }
        if (earlier is null) failures.ReportBlocked(from.Partition, record);
        _ = EndBackoffAsync(partition, failure); // It does not throw.
        if (isLoop && failures.Policy.MaxAttempts is null) throw Unreadable();

        DeserializationException Unreadable() => new(from.Partition, record.Offset, bytes.Key, bytes.Value ?? [], cause);
    }

    /// <summary>Cancels the backoff timers.</summary>
    public void Dispose() => _closed.Cancel();

    /// <summary>The partition is paused meanwhile, so it has one such write at a time, and its offset stays at the record.</summary>
    private async Task DeadLetterAsync(FetchedRecords from, AssignedPartition partition, Record<byte[]> record, RecordFailure failure)
    {
        if (await failures.TryDeadLetterAsync(record, failure).ConfigureAwait(false) is null)
        {
            from.PassCurrent();
            partitions.EndBackoff(partition, failure);
            return;
        }
        if (failure.Attempts == 1) failures.ReportBlocked(from.Partition, record);
        await EndBackoffAsync(partition, failure).ConfigureAwait(false);
    }

    private async Task EndBackoffAsync(AssignedPartition partition, RecordFailure failure)
    {
        var delay = Task.Delay(failures.Policy.BackoffAfter(failure.Attempts), time, _closed.Token);
        await delay.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (delay.IsCompletedSuccessfully) partitions.EndBackoff(partition, failure);
    }
}
