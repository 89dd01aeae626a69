using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Server.Commands;

/// <summary>Fake brokers stand in for a source cluster with three replicas, and for a target cluster that lacks the topic.</summary>
public sealed class CopyTargetTests : IAsyncLifetime, IDisposable
{
    private readonly FakeBroker _source = new();
    private readonly FakeBroker _target = new();
    private readonly StringWriter _warnings = new();

    /// <summary>The topic that the target cluster has created, if any.</summary>
    private CreateTopicsRequest.Topic? _created;
    private int _targetBrokers = 3;

    private Dictionary<string, string?> CreatedConfigs => _created!.Configs.ToDictionary(config => config.Name, config => config.Value);

    public Task InitializeAsync()
    {
        SourceIs(TopicKind.Plain);
        SourceHas();
        _target.HasTopic("copy", partitions: 0, error: ErrorCode.UnknownTopicOrPartition);
        _target.On<CreateTopicsRequest, CreateTopicsResponse>(request =>
        {
            var topic = request.Topics.Single();
            if (topic.ReplicationFactor > _targetBrokers)
                return new([new() { Name = topic.Name, ErrorCode = ErrorCode.InvalidReplicationFactor }]);
            _created = topic;
            return new([new() { Name = topic.Name }]);
        });
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _source.DisposeAsync();
        await _target.DisposeAsync();
    }

    public void Dispose() => _warnings.Dispose();

    [Fact]
    public async Task The_target_gets_the_replication_factor_of_the_source()
    {
        await CopyAsync();
        Assert.Equal(3, _created!.ReplicationFactor);
        Assert.Equal("", _warnings.ToString());
    }

    [Fact]
    public async Task A_smaller_cluster_gets_fewer_replicas_only_on_request()
    {
        _targetBrokers = 1;
        SourceHas(("min.insync.replicas", "2"));
        Assert.Contains("--replication-factor", (await Assert.ThrowsAsync<KafkaException>(() => CopyAsync())).Message);
        Assert.Null(_created);

        await CopyAsync(replicationFactor: 1);
        Assert.Equal(1, _created!.ReplicationFactor);
        Assert.Equal("1", CreatedConfigs["min.insync.replicas"]);
        Assert.Contains("Lowering min.insync.replicas from 2 to 1", _warnings.ToString());
    }

    [Fact]
    public async Task Kafka_gets_none_of_our_own_configs_and_a_warning_names_them()
    {
        TargetIsKafka();
        SourceHas(("key.index.enable", "true"), ("delivery.delay.ms", "5"), ("retention.ms", "-1"));
        await CopyAsync();
        Assert.Equal(["message.timestamp.type", "retention.ms"], CreatedConfigs.Keys.Order());
        Assert.Contains("Kafka does not support: delivery.delay.ms, key.index.enable.", _warnings.ToString());
        Assert.DoesNotContain(_target.Requests, request => request.Key == ApiKey.IncrementalAlterConfigs);
    }

    [Fact]
    public async Task Throttles_and_unimplemented_configs_are_left_out()
    {
        SourceHas(("leader.replication.throttled.replicas", "0:1"), ("remote.storage.enable", "true"), ("vendor.option", "1"));
        await CopyAsync();
        Assert.Equal(["message.timestamp.type"], CreatedConfigs.Keys);
        Assert.Contains("does not support: remote.storage.enable, vendor.option.", _warnings.ToString());
    }

    [Fact]
    public async Task A_config_that_cannot_be_set_after_the_copy_is_reported_with_the_command_that_sets_it()
    {
        SourceHas(("delivery.delay.ms", "5"));
        _target.On<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            _ => new([new(ErrorCode.TopicAuthorizationFailed, null, ConfigResourceType.Topic, "copy")]));
        await CopyAsync();
        Assert.Contains("actorbroker topics alter copy --config delivery.delay.ms=5", _warnings.ToString());
    }

    [Fact]
    public async Task No_target_is_created_if_the_configs_of_the_source_are_hidden()
    {
        _source.On<DescribeConfigsRequest, DescribeConfigsResponse>(_ => new([new() { ErrorCode = ErrorCode.TopicAuthorizationFailed }]));
        Assert.Contains("DescribeConfigs", (await Assert.ThrowsAsync<KafkaException>(() => CopyAsync())).Message);
        Assert.Null(_created);
    }

    [Theory]
    [InlineData(TopicKind.Queue, "Create the target queue or topic first")]
    [InlineData(TopicKind.ExchangeInbox, "Create the target exchange or topic first")]
    [InlineData(TopicKind.DelayLog, "you can't copy it")]
    [InlineData(TopicKind.Changelog, "you can't copy it")]
    [InlineData(TopicKind.Repartition, "you can't copy it")]
    [InlineData(TopicKind.Internal, "you can't copy it")]
    public async Task A_source_whose_kind_would_be_lost_is_rejected(TopicKind kind, string reason)
    {
        SourceIs(kind);
        Assert.Contains(reason, (await Assert.ThrowsAsync<UsageException>(() => CopyAsync())).Message);
        Assert.Null(_created);
    }

    [Theory]
    [InlineData(TopicKind.Journal, "sequence")]
    [InlineData(TopicKind.Plain, "sequence")]
    [InlineData(TopicKind.Snapshots, "offset")]
    public async Task A_journal_or_a_snapshot_store_is_not_created_on_Kafka(TopicKind kind, string strategy)
    {
        TargetIsKafka();
        SourceIs(kind);
        SourceHas(("cleanup.policy", "compact"), ("compaction.strategy", strategy));
        Assert.Contains("Kafka does not support", (await Assert.ThrowsAsync<UsageException>(() => CopyAsync())).Message);
        Assert.Null(_created);
    }

    private async Task CopyAsync(short? replicationFactor = null)
    {
        await using var reading = new KafkaClient(_source.ClientOptions);
        await using var writing = new KafkaClient(_target.ClientOptions);
        var options = new CopyOptions(ByKey: false, Partitions: null, replicationFactor, Force: false);
        var io = new CommandIo(Stream.Null, Stream.Null, _warnings, InIsTerminal: false, ErrorIsTerminal: false);
        var target = new CopyTarget(io, reading, "original", writing, "copy", options);
        await target.PrepareAsync(default);
        await target.CompleteAsync(default);
    }

    private void SourceIs(TopicKind kind) => _source.On<MetadataRequest, MetadataResponse>(_ => new()
    {
        Brokers = [new(new(1), _source.Address.Host, _source.Address.Port, null)],
        Topics = [new() { Name = "original", Kind = kind, Partitions = [new() { ReplicaNodes = [new(1), new(2), new(3)] }] }],
    });

    private void SourceHas(params (string Name, string Value)[] configs)
    {
        var described = configs.Select(config =>
            new DescribeConfigsResponse.Config { Name = config.Name, Value = config.Value, ConfigSource = ConfigSource.TopicConfig });
        _source.On<DescribeConfigsRequest, DescribeConfigsResponse>(_ => new([new() { Configs = [.. described] }]));
    }

    private void TargetIsKafka()
    {
        var ours = ApiVersionsResponse.Advertised();
        var ofKafka = ours with { ApiKeys = [.. ours.ApiKeys.Where(api => (int)api.ApiKey < 1000)] };
        _target.On<ApiVersionsRequest, ApiVersionsResponse>(_ => ofKafka);
    }
}
