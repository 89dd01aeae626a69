using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Streams;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Mirroring;

/// <summary>After a forced promotion, the copies of a step's input, changelog and group offsets end at different points. These tests make
/// one of them fall behind, by promoting its topic early or by moving the group back.</summary>
[Trait("Category", "Slow")]
public sealed class StreamRecoveryTests : MirrorTest
{
    private const string Group = "shop-counts";
    private const string Changelog = "shop-counts-changelog";

    [Fact]
    public async Task A_step_reprocesses_the_records_that_its_changelog_has_missed()
    {
        await CountAsync(Source, added: 10);
        await Target.CreateAsync(Source.Address);
        await PromoteEarlyAsync(Changelog);
        await CountAsync(Source, added: 10);
        await Target.PromoteAsync();

        Assert.Equal(30, await CountAsync(Target, added: 10));
    }

    [Fact]
    public async Task A_step_whose_changelog_was_not_copied_in_time_starts_from_the_beginning()
    {
        await Source.Client.CreateAsync(Changelog, 1, ("cleanup.policy", "compact"));
        await Target.CreateAsync(Source.Address);
        await PromoteEarlyAsync(Changelog);
        await CountAsync(Source, added: 10);
        await Target.PromoteAsync();

        Assert.Equal(20, await CountAsync(Target, added: 10));
    }

    [Fact]
    public async Task A_step_ignores_an_outdated_group_offset_only_until_its_first_commit()
    {
        await CountAsync(Source, added: 10);
        await MoveGroupAsync(Source, offset: 4);
        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();

        Assert.Equal(20, await CountAsync(Target, added: 10));

        await MoveGroupAsync(Target, offset: 4);
        var error = await Assert.ThrowsAsync<TopologyException>(() => CountAsync(Target, added: 0));
        Assert.Contains("would process records twice", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3)] // The input still ends before the step's offset.
    [InlineData(30)]
    public async Task A_step_processes_the_new_records_at_the_offsets_that_its_input_has_lost(int added)
    {
        await CountAsync(Source, added: 10);
        await Target.CreateAsync(Source.Address);
        await PromoteEarlyAsync("t");
        await CountAsync(Source, added: 10);
        await Target.PromoteAsync();

        Assert.Equal(20 + added, await CountAsync(Target, added));
    }

    [Fact]
    public async Task A_step_does_not_go_back_to_an_earlier_promotion()
    {
        await CountAsync(Source, added: 10);
        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();
        await Target.DoAsync(MirrorOperation.Delete);
        await CountAsync(Target, added: 10);
        await MoveGroupAsync(Target, offset: 4);
        await Source.CreateAsync(Target.Address, new MirrorOption("adopt.existing.topics", "true"));
        await Source.UntilStatusAsync(mirror => mirror.Topics.All(topic => topic.Phase is MirrorPhase.Mirroring));
        await Source.PromoteAsync();

        Assert.Equal(30, await CountAsync(Source, added: 10));
    }

    private static Task MoveGroupAsync(MirrorBroker broker, long offset) =>
        UntilAsync(async () => await broker.Client.CommitAsync(Group, "t", 0, offset) is ErrorCode.None);

    /// <summary>Produces records with one key, and runs a step that counts by key until it has processed them.</summary>
    /// <returns>The count of that key.</returns>
    private static async Task<long> CountAsync(MirrorBroker broker, int added)
    {
        var system = ActorSystem.Create("shop", $"""
            akka.loglevel = OFF
            actorbroker.client.bootstrap.servers = "{broker.Address}"
            """);
        try
        {
            var producer = ActorBrokerClient.Get(system).CreateProducer<string>();
            var lastKey = Guid.NewGuid().ToString();
            await Task.WhenAll(Enumerable.Repeat("Oslo", added).Append(lastKey).Select(key => producer.SendAsync(new("t", key, "order"))));
            var topology = new Topology("shop");
            var counts = topology.Stream<string>("t").Count("counts");
            using var folder = new Hosting.TempFolder();
            var options = new StreamsOptions(folder.Path)
            {
                CommitInterval = TimeSpan.FromMilliseconds(10),
                QueryTimeout = TimeSpan.FromMinutes(1),
            };
            await using var running = await topology.StartAsync(system, options);
            var processed = UntilAsync(async () => await running.AskAsync(counts, lastKey) == 1);
            await Task.WhenAny(running.Completion, processed);
            // A query notices that the instance has stopped just before its completion reports why.
            if (running.Completion.IsCompleted || processed.Exception?.InnerException is InvalidOperationException)
                await running.Completion;
            await processed;
            return await running.AskAsync(counts, "Oslo");
        }
        finally
        {
            await system.Terminate();
        }
    }

    /// <summary>Ends the copy of one topic, and of the group offsets in it, while the other topics keep following.</summary>
    private async Task PromoteEarlyAsync(string topic)
    {
        await Target.UntilCopiedAsync(Source, topic);
        await Target.DoAsync(MirrorOperation.Promote, topic);
        await Target.UntilStatusAsync(mirror => mirror.Topics.Any(each => each.Name == topic && each.Phase is MirrorPhase.Promoted));
    }
}
