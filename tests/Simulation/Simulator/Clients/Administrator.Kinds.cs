using ActorBroker.Core.Configs;
using ActorBroker.Core.Kinds;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

#pragma warning disable CS8524 // The switch has no default arm, so that a new operation does not compile without its entry.

/// <summary>Tries the operations that would damage managed topics. Each must be rejected, whichever broker gets it during whichever fault,
/// and the checks of the queues, exchanges, journals and sinks show that their owners still work.</summary>
internal sealed partial class Administrator
{
    private const short CommitVersion = 8, DeleteGroupsVersion = 2, MetadataVersion = 12;

    /// <summary>The topic with a kind whose owner is a client library. No such library runs in the simulation.</summary>
    private const string Owned = "owned";

    private static readonly (string Key, string Value)[] Harmful =
    [
        (TopicConfigs.CleanupPolicy, "compact,delete"), (TopicConfigs.CompactionStrategy, "offset"), (TopicConfigs.DeliveryDelay, "5"),
        (TopicConfigs.KeyIndex, "false"), (TopicConfigs.RetentionBytes, "0"), (TopicConfigs.RetentionConsumed, "true"),
        (TopicConfigs.RetentionMs, "1"),
    ];

    private readonly Coordinator _coordinator = new(cluster);

    private async Task AttackAsync(Link link)
    {
        var request = new MetadataRequest { AllowAutoTopicCreation = false, IncludeKinds = true };
        var topics = (await link.AskAsync(request, MetadataVersion, MaxWait)).Topics;
        if (!Array.Exists(topics, each => each.Name == Owned)) await CreateOwnedAsync(link);
        var managed = Array.FindAll(topics, each => each.Kind != TopicKind.Plain);
        if (managed.Length == 0) return;
        var target = managed[Random.Next(managed.Length)];
        await (Random.Next(4) switch
        {
            0 => AttackConfigsAsync(link, target),
            1 => AttackGroupAsync(topics),
            _ => AttackTopicAsync(link, target),
        });
    }

    private async Task CreateOwnedAsync(Link link)
    {
        TopicKind[] kinds = [TopicKind.Snapshots, TopicKind.Changelog, TopicKind.Repartition];
        var owned = new CreateTopicsRequest.Topic
        {
            Name = Owned,
            NumPartitions = 1,
            ReplicationFactor = (short)brokers,
            Kind = kinds[Random.Next(kinds.Length)],
        };
        var answer = await link.AskAsync(new CreateTopicsRequest([owned], TimeoutMs), CreateTopicsVersion, MaxWait);
        Check($"topic {Owned}", answer.Topics[0].ErrorCode, answer.Topics[0].ErrorMessage);
    }

    private async Task AttackConfigsAsync(Link link, MetadataResponse.Topic target)
    {
        var (key, value) = Harmful[Random.Next(Harmful.Length)];
        if (Random.Next(2) == 0)
        {
            var replace = new AlterConfigsRequest([new(ConfigResourceType.Topic, target.Name!, [new(key, value)])]);
            var replaced = await link.AskAsync(replace, ConfigsVersion, MaxWait);
            Rejected($"only {key}={value}", target, replaced.Responses[0].ErrorCode);
        }
        else if (!TopicKinds.Of(target.Kind).AllowsChange(key, value) && !IsOwnSetting(target, key))
        {
            var set = new IncrementalAlterConfigsRequest([new(ConfigResourceType.Topic, target.Name!, [new(key, default, value)])]);
            Rejected($"{key}={value}", target, (await link.AskAsync(set, ConfigsVersion, MaxWait)).Responses[0].ErrorCode);
        }
    }

    /// <summary>A request that repeats the value of a config changes nothing, so it succeeds.</summary>
    private static bool IsOwnSetting(MetadataResponse.Topic target, string key) =>
        target is { Kind: TopicKind.DelayLog, IsInternal: false } && key == TopicConfigs.RetentionConsumed;

    private async Task AttackTopicAsync(Link link, MetadataResponse.Topic target)
    {
        var name = target.Name!;
        var forbidden = Array.FindAll(Enum.GetValues<TopicOperation>(), operation => !TopicKinds.Of(target.Kind).Allows(operation));
        var operation = forbidden[Random.Next(forbidden.Length)];
        var error = operation switch
        {
            // A broker sees a redrive or a copy only as a Produce request.
            TopicOperation.Produce or TopicOperation.RedriveTo or TopicOperation.CopyTo => await ProduceIfForbiddenAsync(target),
            TopicOperation.RouteTo => (await link.AskAsync(
                new CreateExchangeRequest(new() { Name = "forbidden" }, ExchangeType.Fanout, null, [new(name)]), 0, MaxWait)).ErrorCode,
            TopicOperation.AddSink => (await link.AskAsync(
                new AlterSinkRequest(SinkOperation.Create, "forbidden", name, [new("format", "jsonl")]), 0, MaxWait)).ErrorCode,
            TopicOperation.AddPartitions => (await link.AskAsync(
                new CreatePartitionsRequest([new(name, target.Partitions.Length + 1, null)], TimeoutMs), CreatePartitionsVersion, MaxWait))
                .Results[0].ErrorCode,
            TopicOperation.DeleteRecords => await DeleteAllRecordsAsync(target),
            TopicOperation.DeleteTopic => (await link.AskAsync(
                new DeleteTopicsRequest([new(name)], TimeoutMs), DeleteTopicsVersion, MaxWait)).Responses[0].ErrorCode,
            TopicOperation.RemoveKind => (await link.AskAsync(new AlterTopicKindRequest(name, TopicKind.Plain, ""), 0, MaxWait)).ErrorCode,
        };
        if (error is { } answered) Rejected($"{operation}", target, answered);
    }

    /// <returns>Null if no request was sent.</returns>
    private async Task<ErrorCode?> ProduceIfForbiddenAsync(MetadataResponse.Topic target)
    {
        if (TopicKinds.Of(target.Kind).Allows(TopicOperation.Produce) || target.Partitions[0].LeaderId.IsNone) return null;
        using var link = await cluster.ConnectAsync(target.Partitions[0].LeaderId);
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(cluster.Node.Time.GetUtcNow().ToUnixTimeMilliseconds(), "foreign"u8, "foreign"u8);
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData = [new(target.Name!, default, [new(0, builder.Build())])],
        };
        return (await link.AskAsync(request, ProduceVersion, MaxWait)).Responses[0].PartitionResponses[0].ErrorCode;
    }

    /// <inheritdoc cref="ProduceIfForbiddenAsync"/>
    private async Task<ErrorCode?> DeleteAllRecordsAsync(MetadataResponse.Topic target)
    {
        if (target.Partitions[0].LeaderId.IsNone) return null;
        using var link = await cluster.ConnectAsync(target.Partitions[0].LeaderId);
        var request = new DeleteRecordsRequest([new(target.Name!, [new(0, DeleteRecordsRequest.HighWatermark)])], TimeoutMs);
        return (await link.AskAsync(request, DeleteRecordsVersion, MaxWait)).Topics[0].Partitions[0].ErrorCode;
    }

    /// <summary>Resets or deletes a group with a name under which an earlier release stored the position of a queue, an exchange or a
    /// sink. The simulation's sinks have the names of their topics.</summary>
    private async Task AttackGroupAsync(MetadataResponse.Topic[] topics)
    {
        var target = topics[Random.Next(topics.Length)];
        if (target.IsInternal) return;
        var prefix = target.Kind switch { TopicKind.Queue => "queue", TopicKind.Plain => "sink", _ => "exchange" };
        var group = $"{prefix}-{target.Name}";
        try
        {
            if (await _coordinator.LinkAsync(group) is not { } link) return;
            var offset = new OffsetCommitRequest.Partition(0, new(Random.Next(2) * 1_000_000), Epoch.None, "");
            var commit = new OffsetCommitRequest { GroupId = group, Topics = [new(target.Name!, [offset])] };
            var error = Random.Next(2) == 0
                ? (await link.AskAsync(commit, CommitVersion, MaxWait)).Topics[0].Partitions[0].ErrorCode
                : (await link.AskAsync(new DeleteGroupsRequest([group]), DeleteGroupsVersion, MaxWait)).Results[0].ErrorCode;
            Check($"a change of group {group}", error);
        }
        finally
        {
            _coordinator.Drop();
        }
    }

    private void Rejected(string what, MetadataResponse.Topic target, ErrorCode error)
    {
        Check($"{what} for {target.Name}", error);
        if (error == ErrorCode.None) recorder.Violations.Add($"{what} was accepted for {target.Name}, whose kind is {target.Kind}");
    }
}
