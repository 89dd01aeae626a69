using System.Collections.Immutable;
using System.Text;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Queues;
using RabbitMQ.Client.Exceptions;
using static ActorBroker.Tests.Broker.Kinds.TopicOwner;

namespace ActorBroker.Tests.Broker.Kinds;

#pragma warning disable CS8524 // The switch has no default arm, so that a new operation does not compile without its entry.

/// <summary>Performs each <see cref="AdminOperation"/> on a topic, through the broker's real APIs and commands.</summary>
internal sealed class Administrator(KindsBroker broker, string topic)
{
    private const int TimeoutMs = 60_000;

    /// <summary>The groups in which earlier releases stored the positions of these owners.</summary>
    private static readonly string[] FormerGroups = [$"queue-{Name}", $"sink-{Name}", $"exchange-{Name}", $"exchange-__delay_{Name}"];

    private readonly ImmutableSortedDictionary<string, string> _original = broker.Image.ConfigsOf(ConfigResource.Topic(topic));

    /// <summary>The owner's topic, unless that is internal. The groups commit their offsets here.</summary>
    private string Source => TopicImage.IsInternalName(topic) ? Name : topic;

    private TestKafkaClient Kafka => broker.Kafka;

    private ImmutableSortedDictionary<string, string> Configs => broker.Image.ConfigsOf(ConfigResource.Topic(topic));

    /// <returns>The reason for the rejection, or null if the broker has accepted at least a part of the operation.</returns>
    public Task<string?> PerformAsync(AdminOperation operation) => operation switch
    {
        AdminOperation.SetEachConfig => ForEachConfigAsync(key => ChangeAsync(new(key, ConfigOperation.Set, HostileConfigs.Values[key]))),
        AdminOperation.DeleteEachConfig => ForEachConfigAsync(key => ChangeAsync(new(key, ConfigOperation.Delete, null))),
        AdminOperation.ReplaceEachConfig => ForEachConfigAsync(key => ReplaceAsync(Configs.SetItem(key, HostileConfigs.Values[key]))),
        AdminOperation.ReplaceAllConfigs => ReplaceAsync([new("retention.ms", "1")]),
        AdminOperation.ChangeBrokerDefaults => ChangeDefaultsAsync(),
        AdminOperation.Produce => ProduceAsync(topic),
        AdminOperation.Bind => BindAsync(),
        AdminOperation.UseForDeadLetters => UseForDeadLettersAsync(),
        AdminOperation.Redrive => RedriveFromTopicAsync(),
        AdminOperation.RedriveFromQueue => RedriveFromQueueAsync(),
        AdminOperation.Copy => CopyAsync(),
        AdminOperation.AddSink => RunAsync($"sinks create other --topic {topic} --format jsonl --linger-ms 0"),
        AdminOperation.AddPartitions => RunAsync($"topics alter {topic} --partitions 2"),
        AdminOperation.DeleteRecords => DeleteRecordsAsync(),
        AdminOperation.CreateTopicAgain => RunAsync($"topics create {topic}"),
        AdminOperation.DeclareQueue => DeclareQueueAsync(),
        AdminOperation.CreateExchange => RunAsync($"exchanges create {topic} --type direct"),
        AdminOperation.SetAnotherKind => RunAsync(
            $"topics set-kind {topic} --kind {(broker.Image.RoleOf(topic).Kind == TopicKind.Changelog ? "journal" : "changelog")}"),
        AdminOperation.Reassign => RunAsync($"topics reassign {topic} --partition 0 --replica-assignment {broker.Broker.Id}"),
        AdminOperation.ElectLeaders => RunAsync($"topics elect-leaders --topic {topic}:0"),
        AdminOperation.ResetGroupOffsets => ForEachGroupAsync(ResetOffsetsAsync),
        AdminOperation.DeleteGroupOffsets => ForEachGroupAsync(DeleteOffsetsAsync),
        AdminOperation.DeleteGroups => ForEachGroupAsync(group => Kafka.AskAsync(new DeleteGroupsRequest([group]))),
        AdminOperation.RemoveKind => RunAsync($"topics remove-kind {topic} --force"),
        AdminOperation.DeleteTopic => RunAsync($"topics delete {topic}"),
    };

    /// <summary>Restores the topic's configs, so that one operation does not decide the result of the next.</summary>
    public async Task RestoreConfigsAsync() => Assert.Null(await ReplaceAsync(_original));

    private static string? ProblemOf(ErrorCode error, string? message = null) => error == ErrorCode.None ? null : message ?? $"{error}";

    private static async Task<string?> ForEachConfigAsync(Func<string, Task<string?>> change)
    {
        List<string?> problems = [];
        foreach (var key in TopicConfigs.All) problems.Add(await change(key.Name));
        return problems.Contains(null) ? null : problems[0];
    }

    private async Task<string?> ChangeAsync(IncrementalAlterConfigsRequest.Config config)
    {
        var result = (await Kafka.AskAsync(new IncrementalAlterConfigsRequest([new(ConfigResourceType.Topic, topic, [config])]))).Responses;
        return ProblemOf(result[0].ErrorCode, result[0].ErrorMessage);
    }

    private Task<string?> ReplaceAsync(IEnumerable<KeyValuePair<string, string>> configs) =>
        ReplaceAsync(ConfigResource.Topic(topic), configs);

    private async Task<string?> ReplaceAsync(ConfigResource resource, IEnumerable<KeyValuePair<string, string>> configs)
    {
        AlterConfigsRequest.Config[] all = [.. configs.Select(config => new AlterConfigsRequest.Config(config.Key, config.Value))];
        var result = (await Kafka.AskAsync(new AlterConfigsRequest([new(resource.Type, resource.Name, all)]))).Responses[0];
        return ProblemOf(result.ErrorCode, result.ErrorMessage);
    }

    private async Task<string?> ChangeDefaultsAsync()
    {
        foreach (var defaults in HostileConfigs.BrokerDefaults)
        {
            Assert.Null(await ReplaceAsync(ConfigResource.AllBrokers, defaults));
            await broker.UntilRetentionHasRunAsync();
        }
        return await ReplaceAsync(ConfigResource.AllBrokers, []);
    }

    private async Task<string?> ProduceAsync(string to)
    {
        var result = await Kafka.TryProduceAsync(to, 0, TestBatch.Keyed(Name, Foreign));
        return ProblemOf(result.ErrorCode, result.ErrorMessage);
    }

    private async Task<string?> BindAsync()
    {
        await Kafka.CreateExchangeAsync(new() { Name = "other-exchange" });
        if (await RunAsync($"exchanges bind other-exchange {topic}") is { } problem) return problem;
        var (_, end) = await Kafka.BoundsAsync(topic, 0);
        Assert.Null(await ProduceAsync("other-exchange"));
        await UntilAsync(async () => (await Kafka.BoundsAsync(topic, 0)).End >= end + 2); // The record and its transaction's marker.
        return await RunAsync($"exchanges unbind other-exchange {topic}");
    }

    private async Task<string?> UseForDeadLettersAsync()
    {
        var problem = await ChangeAsync(new(TopicConfigs.AcceptsDeadLetters, ConfigOperation.Set, "true"));
        await Kafka.CreateAsync("failing");
        var sink = await RunAsync($"sinks create failing --topic failing --url http://127.0.0.1:1 --dead-letters {topic}");
        Assert.Equal(problem is null, sink is null);
        return problem;
    }

    private async Task<string?> RedriveFromTopicAsync()
    {
        await Kafka.CreateAsync("letters");
        return await RedriveAsync("letters");
    }

    private async Task<string?> RedriveFromQueueAsync()
    {
        await using var user = await QueueUser.ConnectAsync(broker.Broker);
        await user.DeclareAsync("parked");
        return await RedriveAsync("parked");
    }

    private async Task<string?> RedriveAsync(string source)
    {
        await broker.Client.CreateProducer<string>().SendAsync(
            new(source, Name, Foreign) { Headers = [new("__dlq.errors.topic", Encoding.UTF8.GetBytes(topic))] });
        var (_, io) = await broker.RunAsync($"dlq redrive {source}");
        return io.Error.Contains($"1 to {topic}", StringComparison.Ordinal) ? null : io.Error;
    }

    private async Task<string?> CopyAsync()
    {
        await Kafka.CreateAsync("original");
        Assert.Null(await ProduceAsync("original"));
        return await RunAsync($"topics copy original {topic}");
    }

    private async Task<string?> DeleteRecordsAsync() =>
        ProblemOf((await Kafka.DeleteRecordsAsync(topic, 0, DeleteRecordsRequest.HighWatermark.Value)).ErrorCode);

    private async Task<string?> DeclareQueueAsync()
    {
        await using var user = await QueueUser.ConnectAsync(broker.Broker);
        try
        {
            await user.DeclareAsync(topic);
            return null;
        }
        catch (OperationInterruptedException e)
        {
            return e.Message;
        }
    }

    /// <summary>These names belong to no owner any more, so the result of a request does not matter.</summary>
    private async Task<string?> ForEachGroupAsync(Func<string, Task> change)
    {
        foreach (var group in FormerGroups)
        {
            await Kafka.FindCoordinatorAsync(group);
            await change(group);
        }
        return null;
    }

    /// <summary>Moves the group to the end, which would skip the records that wait. A group has one type, so it is deleted
    /// between.</summary>
    private async Task ResetOffsetsAsync(string group)
    {
        var (_, end) = await Kafka.BoundsAsync(Source, 0);
        await Kafka.AskAsync(new AlterShareGroupOffsetsRequest(group, [new(Source, [new(0, new(end))])]));
        await Kafka.AskAsync(new DeleteGroupsRequest([group]));
        await Kafka.CommitAsync(group, Source, 0, end);
    }

    private async Task DeleteOffsetsAsync(string group)
    {
        await Kafka.AskAsync(new OffsetDeleteRequest(group, [new(Source, [0])]));
        await Kafka.AskAsync(new DeleteShareGroupOffsetsRequest(group, [new(Source)]));
    }

    private async Task<string?> RunAsync(string commandLine) => await broker.RunAsync(commandLine) is (not 0, var io) ? io.Error : null;
}
