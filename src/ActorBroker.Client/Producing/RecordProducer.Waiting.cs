using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Producing;

/// <content>Records that can't be added to a batch at once. Those of a topic wait in one queue, which keeps their order.</content>
internal sealed partial class RecordProducer
{
    /// <summary>Adds the record to the queue of its topic. Must be called with the lock; the task waits without it.</summary>
    private async Task<Delivery> WaitAsync(WaitingRecord record, CancellationToken cancellation)
    {
        if (!_waiting.TryGetValue(record.Record.Topic, out var queue))
        {
            _waiting[record.Record.Topic] = queue = new();
            _ = Task.Run(() => ServeAsync(record.Record.Topic, queue), CancellationToken.None);
        }
        queue.Enqueue(record);
        try
        {
            return await record.Task.WaitAsync(_options.MaxBlock, _time, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            lock (_lock) record.TrySetCanceled(CancellationToken.None);
            if (!record.IsAbandoned) return await record.Task.ConfigureAwait(false);
            if (e is OperationCanceledException) throw;
            throw new KafkaException(
                ErrorCode.RequestTimedOut,
                $"Sending to topic '{record.Record.Topic}' timed out after {_options.MaxBlock.TotalSeconds:0.#} s (max.block.ms) because "
                + (_accumulator.IsFull
                    ? $"{_options.BufferBytes} bytes are still awaiting delivery (buffer.memory)"
                    : "the topic's metadata is not available yet"),
                e);
        }
    }

    /// <summary>Adds the waiting records of a topic to batches, until none waits.</summary>
    private async Task ServeAsync(string name, Queue<WaitingRecord> queue)
    {
        try
        {
            await RequireMetadataAsync(name);
            while (true)
            {
                WaitingRecord? record;
                Task? room = null;
                lock (_lock)
                {
                    if (_isDisposed || !queue.TryPeek(out record)) return;
                    if (_accumulator.IsFull)
                    {
                        if (_accumulator.RequestsInFlight == 0) _accumulator.Flush(Now); // Batches must not wait for linger.ms now.
                        room = (_room ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                    }
                }
                if (room is null && record is { IsAbandoned: false, Record.Partition: { } partition }) await FindAsync(name, partition);
                if (room is null || record.IsAbandoned) Admit(record, queue);
                Act(isCaller: false);
                if (room is not null) await room;
            }
        }
        catch (Exception e)
        {
            lock (_lock)
            {
                if (_waiting.GetValueOrDefault(name) == queue) _waiting.Remove(name);
                foreach (var record in queue) record.TrySetException(_isDisposed ? Disposed() : e);
            }
        }
    }

    /// <summary>Wakes the waiting records when an eighth of the buffer is free, or when no response in flight could free more.</summary>
    private void SignalRoom()
    {
        if (_room is null || _accumulator.IsFull || (_accumulator.BufferedBytes > _options.BufferBytes * 7 / 8 && _calls.Count > 0)) return;
        _room.TrySetResult();
        _room = null;
    }

    private void Admit(WaitingRecord waiting, Queue<WaitingRecord> queue)
    {
        try
        {
            var record = waiting.Record;
            if (!waiting.IsAbandoned && TryPlace(record, out var placed)) record = placed;
            lock (_lock)
            {
                Leave(waiting, queue);
                if (!waiting.IsAbandoned && !_isDisposed)
                    waiting.TrySetResult(Append(_accumulator.Topic(record.Topic)!, record, record.MaxBytes));
            }
        }
        catch (Exception e)
        {
            lock (_lock) Leave(waiting, queue);
            waiting.TrySetException(e);
        }
    }

    /// <summary>Removes the first record of a queue. If no other waits, the next record of the topic is added to a batch at once.</summary>
    private void Leave(WaitingRecord first, Queue<WaitingRecord> queue)
    {
        if (!queue.TryPeek(out var record) || record != first) return;
        queue.Dequeue();
        if (queue.Count == 0) _waiting.Remove(first.Record.Topic);
    }

    /// <summary>Lets the user's partitioner choose, without the lock.</summary>
    /// <returns>False if there is no partitioner, the record has a partition, or the topic's metadata are unknown.</returns>
    private bool TryPlace(in ProducerRecord record, out ProducerRecord placed)
    {
        placed = record;
        if (_options.Partitioner is not { } partitioner || record.Partition is not null) return false;
        TopicQueues? topic;
        lock (_lock) topic = _accumulator.Topic(record.Topic);
        if (topic is null) return false;
        placed = record with { Partition = partitioner.PartitionOf(record.Topic, record.KeyBytes, topic.Count, topic.Available) };
        return true;
    }

    /// <summary>Requests metadata once if the partition is unknown, because it may have been added since the last request.</summary>
    private async Task FindAsync(string name, int partition)
    {
        lock (_lock)
            if (partition < _accumulator.Topic(name)!.Count) return;
        try
        {
            if ((await _client.RefreshAsync([name], _stopping.Token)).Topic(name) is not { ErrorCode: ErrorCode.None } topic) return;
            lock (_lock) _accumulator.Update(topic, Now);
        }
        catch (Exception e) when (Retry.IsRetriable(e)) // Only this record fails, and the later records continue.
        {
            Log.NotReady(_log, LogLevel.Debug, e.Message);
        }
    }

    /// <summary>Returns when the topic's metadata are known.</summary>
    private async Task RequireMetadataAsync(string name)
    {
        lock (_lock)
            if (_accumulator.Topic(name) is not null) return;
        var topic = await Retry.RunAsync(
            _client.Options with { RetryTimeout = _options.MaxBlock },
            async token => (await _client.RefreshAsync([name], token, allowAutoTopicCreation: true)).RequireTopic(name),
            _stopping.Token);
        lock (_lock) _accumulator.Update(topic, Now);
    }
}
