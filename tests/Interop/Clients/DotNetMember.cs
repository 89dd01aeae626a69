using System.Diagnostics;
using System.Text;
using ActorBroker.Tests.Interop.Processes;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop.Clients;

/// <summary>A group member with Confluent.Kafka (librdkafka) in this process. It commits each record.</summary>
internal sealed class DotNetMember : GroupMember
{
    /// <summary>The library's name.</summary>
    public const string Client = "Confluent.Kafka";

    private readonly CancellationTokenSource _ended = new();
    private readonly StringBuilder _errors = new();
    private readonly SortedSet<int> _owned = [];
    private readonly Task _reading;

    /// <param name="topic">A name, or a regular expression that begins with <c>^</c>.</param>
    /// <param name="assignor">A strategy of the classic protocol, or <c>consumer</c> for the protocol of KIP-848.</param>
    public DotNetMember(string bootstrap, string topic, string group, string? assignor)
    {
        Name = $"{Client} {assignor}";
        var config = new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            TopicMetadataRefreshIntervalMs = 1000,
            ReconnectBackoffMaxMs = 500,
        };
        if (assignor == "consumer") config.GroupProtocol = GroupProtocol.Consumer;
        else
        {
            if (assignor is not null) config.Set("partition.assignment.strategy", assignor);
            config.SessionTimeoutMs = 45000;
            config.HeartbeatIntervalMs = 500;
        }
        _reading = Task.Factory.StartNew(
            () => Read(config, topic), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public override string Name { get; }

    public override bool HasEnded => _reading.IsCompleted;

    public override string Errors
    {
        get { lock (_errors) return _errors.ToString(); }
    }

    public override async Task LeaveAsync()
    {
        await _ended.CancelAsync();
        await _reading.WaitAsync(ChildProcess.MaxWait);
    }

    public override async ValueTask DisposeAsync()
    {
        await LeaveAsync();
        _ended.Dispose();
    }

    private void Read(ConsumerConfig config, string topic)
    {
        using var consumer = new ConsumerBuilder<string?, string?>(config)
            .SetPartitionsAssignedHandler(
                (_, partitions) => Change(() => _owned.UnionWith(partitions.Select(each => each.Partition.Value))))
            .SetPartitionsRevokedHandler(
                (_, partitions) => Change(() => _owned.ExceptWith(partitions.Select(each => each.Partition.Value))))
            .SetErrorHandler((_, error) => Report(error))
            .SetLogHandler((_, _) => { })
            .Build();
        consumer.Subscribe(topic);
        while (!_ended.IsCancellationRequested)
        {
            try
            {
                if (consumer.Consume(TimeSpan.FromMilliseconds(100)) is not { } read) continue;
                Add(new(Now(), null, new(read.Topic, read.Partition.Value, read.Offset.Value, read.Message.Key, read.Message.Value,
                    read.Message.Timestamp.UnixTimestampMs, new Dictionary<string, string>())));
                consumer.Commit(read);
            }
            catch (KafkaException e)
            {
                Report(e.Error); // After a refused commit, the partition's next owner reads the record again.
            }
        }
        consumer.Close();
    }

    private void Change(Action change)
    {
        change();
        Add(new(Now(), [.. _owned], null));
    }

    private void Report(Error error)
    {
        lock (_errors) _errors.AppendLine(error.ToString());
    }

    private static long Now() => (long)(Stopwatch.GetTimestamp() * (1e9 / Stopwatch.Frequency));
}
