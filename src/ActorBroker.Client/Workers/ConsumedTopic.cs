using System.Diagnostics;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Workers;

/// <summary>The records of a topic, read as a member of a group.</summary>
internal sealed class ConsumedTopic : IWorkSource
{
    private readonly Consumer<byte[]> _consumer;
    private readonly string _topic;
    private readonly string _group;

    /// <param name="report">Called with each change of a partition.</param>
    public ConsumedTopic(ActorBrokerClient client, string topic, string group, WorkerOptions options, Action<PartitionChange> report)
    {
        _topic = topic;
        _group = group;
        _consumer = client.CreateConsumer<byte[]>(group, settings => settings with
        {
            AutoCommit = true,
            OffsetReset = options.OffsetReset ?? settings.OffsetReset,
            // A worker may need all of its time for a record, and the record may then wait for the next attempt.
            MaxPollInterval = TimeSpan.FromMilliseconds(Math.Min(
                int.MaxValue, 2 * (options.ConfirmTimeout.TotalMilliseconds + options.FailurePolicy.MaxBackoff.TotalMilliseconds))),
        });
        _consumer.OnAssigned = partitions => ReportAsync(partitions, PartitionChangeKind.Assigned);
        _consumer.OnRevoking = partitions => ReportAsync(partitions, PartitionChangeKind.Revoking);
        _consumer.OnLost = partitions => ReportAsync(partitions, PartitionChangeKind.Lost);
        _consumer.Subscribe(topic);

        Task ReportAsync(IReadOnlyCollection<TopicPartition> partitions, PartitionChangeKind kind)
        {
            foreach (var partition in partitions) report(new(partition.Partition, kind));
            return Task.CompletedTask;
        }
    }

    public string Topic => _topic;

    public string Group => _group;

    public IAsyncEnumerable<Record<byte[]>> ReadAsync(CancellationToken cancellation) => _consumer.TrackAsync(cancellation);

    public bool Begin(Record<byte[]> record) =>
        _consumer.Records.Partitions.Begin(Consumer<byte[]>.PartitionOf(record), new(record.Offset), closesGaps: true);

    public Activity? Trace(Record<byte[]> record) => ConsumerTraces.Start(record, _group);

    public void Drop(Record<byte[]> record) => _consumer.Begin(record);

    public void Finish(Record<byte[]> record, long startedAt, bool hasFailed)
    {
        _consumer.Finish(record);
        if (!hasFailed) ConsumerMetrics.Processed(Consumer<byte[]>.PartitionOf(record), _group, startedAt);
    }

    public void Pause(int partition) => Change(partition, assigned => assigned.Pause(true));

    public void Resume(int partition) => Change(partition, assigned => assigned.Pause(false));

    public void SetBlocked(int partition, bool isBlocked) => Change(partition, assigned => assigned.IsBlockedByKey = isBlocked);

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    private void Change(int partition, Action<AssignedPartition> change)
    {
        try
        {
            _consumer.Records.Partitions.Change(new(_topic, partition), change);
        }
        catch (InvalidOperationException)
        {
            // The partition belongs to another member now.
        }
    }
}
