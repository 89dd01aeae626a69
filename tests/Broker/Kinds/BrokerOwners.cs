using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Scheduling;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Queues;
using ActorBroker.Tests.Broker.Sinks;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Broker.Kinds;

/// <summary>A plain topic has no owner, but its sink must survive each operation except the topic's deletion.</summary>
internal sealed class SinkOwner(KindsBroker broker) : TopicOwner(broker)
{
    public override string Topic => "plain";

    public override async Task CreateAsync()
    {
        await Broker.Kafka.CreateAsync(Topic);
        await Broker.Kafka.CreateSinkAsync(Name, Topic, new("format", "jsonl"), new("linger.ms", "0"));
    }

    /// <summary>The sink's position is its only state, because a plain topic allows the deletion of records that wait.</summary>
    public override Task AddStateAsync() => Task.CompletedTask;

    public override async Task VerifyAsync()
    {
        Assert.NotNull(Broker.Image.Sink(Name));
        // With the administrator's retention.ms, the record may expire before the sink reads it.
        await Broker.Kafka.AlterAsync(Topic, "cleanup.policy", "compact");
        await Broker.Client.CreateProducer<string>().SendAsync(new(Topic, NextValue(), Written[^1]) { Partition = 0 });
        await ExpectWrittenAsync(() => Task.FromResult<IEnumerable<string?>>(
            Directory.GetFiles(Broker.Folder($"sinks/{Name}"), "part-0-*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
                .SelectMany(FileSinkTests.ValuesIn)));
        await Broker.Kafka.AlterAsync(Topic, "cleanup.policy", "delete");
    }
}

/// <param name="topic">The queue's topic, or the topic with its position.</param>
internal sealed class QueueOwner(KindsBroker broker, string topic = TopicOwner.Name) : TopicOwner(broker)
{
    private readonly List<string> _received = [];

    public override string Topic => topic;

    public override async Task CreateAsync()
    {
        await using (var user = await QueueUser.ConnectAsync(Broker.Broker)) await user.DeclareAsync(Name);
        // A group that has not read anything keeps the acknowledged messages on disk, so a lost position would deliver them again.
        await Broker.Kafka.FindCoordinatorAsync("keeper");
        Assert.Equal(ErrorCode.None, await Broker.Kafka.CommitAsync("keeper", Name, 0, 0));
        await AddStateAsync();
        await VerifyAsync();
    }

    public override async Task AddStateAsync()
    {
        await using var user = await QueueUser.ConnectAsync(Broker.Broker);
        await user.PublishAsync(Name, NextValue(), NextValue());
    }

    public override async Task VerifyAsync()
    {
        await using var user = await QueueUser.ConnectAsync(Broker.Broker);
        await user.PublishAsync(Name, NextValue());
        await ExpectWrittenAsync(async () =>
        {
            _received.AddRange(await user.DrainAsync(Name));
            return _received;
        });
    }
}

/// <summary>An open transaction keeps records waiting in the inbox.</summary>
/// <param name="topic">The inbox, or the topic with the transaction.</param>
internal sealed class ExchangeOwner(KindsBroker broker, string topic = TopicOwner.Name) : TopicOwner(broker)
{
    private const string Bound = "bound";

    private (TransactionalProducer Producer, Transaction Transaction)? _open;

    public override string Topic => topic;

    public override async Task CreateAsync()
    {
        await Broker.Kafka.CreateAsync(Bound, 1, ("retention.ms", "-1"), ("retention.bytes", "-1"), ("cleanup.policy", "delete"));
        await Broker.Kafka.CreateExchangeAsync(new() { Name = Name }, Bound);
    }

    public override async Task AddStateAsync()
    {
        var producer = Broker.Client.CreateTransactionalProducer(Name);
        var transaction = await producer.BeginAsync();
        _open = (producer, transaction);
        var (_, end) = await Broker.Kafka.BoundsAsync(Name, 0);
        await transaction.SendAsync(NextRecord());
        await UntilAsync(async () => (await Broker.Kafka.BoundsAsync(Name, 0)).End > end);
        await Broker.Client.CreateProducer<string>().SendAsync(NextRecord());
    }

    public override async Task VerifyAsync()
    {
        await DisconnectAsync();
        await Broker.Client.CreateProducer<string>().SendAsync(NextRecord());
        await ExpectWrittenAsync(CommittedAsync);
    }

    public override async Task DisconnectAsync()
    {
        if (_open is not var (producer, transaction)) return;
        _open = null;
        await transaction.CommitAsync();
        await producer.DisposeAsync();
    }

    private Record<string> NextRecord() => new(Name, Name, NextValue()) { Partition = 0 };

    /// <summary>A restart aborts the exchange's open transaction, whose records only a committed read leaves out.</summary>
    private async Task<IEnumerable<string?>> CommittedAsync()
    {
        await using var client = new KafkaClient(Broker.Client.Options);
        List<string?> values = [];
        await foreach (var record in (await TopicRange.OfAsync(client, Bound, CancellationToken.None)).ReadAsync(CancellationToken.None))
            values.Add(Encoding.UTF8.GetString(record.Value!));
        return values;
    }
}

/// <summary>A topic with <c>delivery.delay.ms</c>.</summary>
internal sealed class DelayedTopicOwner(KindsBroker broker) : TopicOwner(broker)
{
    private int _waiting;

    public override string Topic => ScheduledTopic.NameOf(Broker.Image.Topic(Name)!.Id);

    public override Task CreateAsync() => Broker.Kafka.CreateAsync(
        Name, 1, ("delivery.delay.ms", "0"), ("retention.ms", "-1"), ("retention.bytes", "-1"), ("cleanup.policy", "delete"));

    public override async Task AddStateAsync()
    {
        await Broker.Client.CreateProducer<string>().SendAsync(new(Name, Name, "later") { Delay = TimeSpan.FromDays(1) });
        _waiting++;
    }

    public override async Task VerifyAsync()
    {
        await Broker.Client.CreateProducer<string>().SendAsync(new(Name, Name, NextValue()) { Delay = TimeSpan.FromMilliseconds(1) });
        await ExpectWrittenAsync(async () => await Broker.Kafka.ReadValuesAsync(Name, 0));
        Assert.Equal(_waiting, (await Broker.Kafka.ReadValuesAsync(Topic, 0)).Count(value => value == "later"));
    }
}

/// <summary>An exchange of the type <c>x-delayed-message</c>. Its records wait in the scheduler, as those of a delayed topic do.</summary>
internal sealed class DelayedExchangeOwner(KindsBroker broker) : TopicOwner(broker)
{
    private const string Queue = "due";

    private readonly List<string> _received = [];

    public override string Topic => ExchangeImage.DelayPrefix + Name;

    public override async Task CreateAsync()
    {
        await using var user = await QueueUser.ConnectAsync(Broker.Broker);
        await user.DeclareAsync(Queue);
        await user.Channel.ExchangeDeclareAsync(
            Name, "x-delayed-message", durable: true, arguments: new Dictionary<string, object?> { ["x-delayed-type"] = "fanout" });
        await user.Channel.QueueBindAsync(Queue, Name, "");
    }

    public override async Task AddStateAsync()
    {
        await using var user = await QueueUser.ConnectAsync(Broker.Broker);
        await PublishAsync(user);
    }

    public override async Task VerifyAsync()
    {
        await using var user = await QueueUser.ConnectAsync(Broker.Broker);
        await PublishAsync(user);
        await ExpectWrittenAsync(async () =>
        {
            _received.AddRange(await user.DrainAsync(Queue));
            return _received;
        });
    }

    private async Task PublishAsync(QueueUser user) => await user.Channel.BasicPublishAsync(
        Name, "", mandatory: false, new BasicProperties { Headers = new Dictionary<string, object?> { ["x-delay"] = 1 } },
        Encoding.UTF8.GetBytes(NextValue()));
}

/// <summary>Consumer groups, each with one committed offset.</summary>
internal sealed class OffsetsOwner(KindsBroker broker) : TopicOwner(broker)
{
    public override string Topic => TopicImage.ConsumerOffsets;

    public override Task CreateAsync() => Broker.Kafka.CreateAsync(Name);

    public override async Task AddStateAsync()
    {
        await Broker.Kafka.FindCoordinatorAsync(NextValue());
        Assert.Equal(ErrorCode.None, await Broker.Kafka.CommitAsync(Written[^1], Name, 0, Written.Count));
    }

    public override async Task VerifyAsync()
    {
        await AddStateAsync();
        foreach (var (index, group) in Written.Index())
            Assert.Equal(index + 1, (await Broker.Kafka.CommittedAsync(group, Name, 0)).CommittedOffset.Value);
    }
}
