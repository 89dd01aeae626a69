using System.Collections.Concurrent;
using System.Diagnostics;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Producing;

/// <summary>Sends the records that must wait for an asynchronous serializer, or for the check that their topic supports delays. The records
/// are prepared concurrently, and reach the producer in order within each topic.</summary>
internal sealed class PreparedSends(KafkaClient client, RecordProducer producer, TimeSpan maxBlock)
{
    /// <summary>The client asks again after this time whether a topic still delays records.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    private readonly TimeProvider _time = client.Options.Time;
    private readonly ConcurrentDictionary<string, (Task<bool> Check, long StartedAt)> _delaying = new();
    private readonly Lock _lock = new();

    /// <summary>For each topic with waiting records, a task that completes when the last record has reached the producer or
    /// failed.</summary>
    private readonly Dictionary<string, Task> _last = [];

    /// <summary>Ends when the producer has all records that wait now.</summary>
    public Task FlushAsync()
    {
        lock (_lock) return Task.WhenAll(_last.Values);
    }

    /// <inheritdoc cref="RecordProducer.SendAsync"/>
    public async ValueTask<Delivery> SendAsync<T>(
        Record<T> record, IAsyncSerializer<T> serializer, Activity? activity, CancellationToken cancellation)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task before;
        lock (_lock)
        {
            before = _last.GetValueOrDefault(record.Topic, Task.CompletedTask);
            _last[record.Topic] = turn.Task;
        }

        ValueTask<Delivery> sending;
        try
        {
            var prepared = await PrepareAsync(record, serializer, activity, cancellation).ConfigureAwait(false);
            await before.WaitAsync(cancellation).ConfigureAwait(false);
            sending = producer.SendAsync(prepared, cancellation);
        }
        finally
        {
            _ = EndTurnAsync(record.Topic, before, turn);
        }
        return await sending.ConfigureAwait(false);
    }

    /// <summary>A record that fails early must not let the next record pass an earlier one.</summary>
    private async Task EndTurnAsync(string topic, Task before, TaskCompletionSource turn)
    {
        await before.ConfigureAwait(false);
        lock (_lock)
            if (_last.GetValueOrDefault(topic) == turn.Task) _last.Remove(topic);
        turn.SetResult();
    }

    private async Task<ProducerRecord> PrepareAsync<T>(
        Record<T> record, IAsyncSerializer<T> serializer, Activity? activity, CancellationToken cancellation)
    {
        var serializing = ProducerRecord.OfAsync(record, serializer, activity, cancellation);
        var prepared = await LimitAsync(serializing, record.Topic, "its serializer did not return", cancellation).ConfigureAwait(false);
        if (record.Timing is { IsDelayed: true })
            await LimitAsync(CheckOf(record.Topic), record.Topic,
                "no broker confirmed that the topic supports delayed delivery", cancellation)
                .ConfigureAwait(false);
        return prepared;
    }

    private async Task<TResult> LimitAsync<TResult>(Task<TResult> work, string topic, string reason, CancellationToken cancellation)
    {
        try
        {
            return await work.WaitAsync(maxBlock, _time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!work.IsFaulted)
        {
            throw new KafkaException(
                ErrorCode.RequestTimedOut,
                $"Sending to topic '{topic}' timed out after {maxBlock.TotalSeconds:0.#} s (max.block.ms) because {reason}");
        }
    }

    private Task<bool> CheckOf(string topic)
    {
        if (_delaying.TryGetValue(topic, out var known) && !known.Check.IsFaulted && _time.GetElapsedTime(known.StartedAt) < CheckInterval)
            return known.Check;
        return (_delaying[topic] = (CheckAsync(topic), _time.GetTimestamp())).Check;
    }

    /// <summary>Checks that the topic supports delays, because a topic without the config would deliver the record at once.</summary>
    /// <returns>False if the user may not read the topic's configs. The record is then sent unchecked.</returns>
    private async Task<bool> CheckAsync(string topic)
    {
        try
        {
            var configs = await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Topic, topic, CancellationToken.None)
                .ConfigureAwait(false);
            if (Array.Find(configs, config => config.Name == DeliveryHeaders.DelayConfig)?.Value is not (null or "-1")) return true;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            return false;
        }
        catch (TopicNotFoundException e)
        {
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition,
                $"Create topic '{topic}' with {DeliveryHeaders.DelayConfig}=0 first", e);
        }
        throw new KafkaException(ErrorCode.InvalidConfig,
            $"Delayed delivery is not enabled for topic '{topic}'. Set the topic config {DeliveryHeaders.DelayConfig}=0");
    }
}
