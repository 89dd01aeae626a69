using System.Diagnostics;
using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>How long three brokers take to create, fail over, recover and delete very many partitions, each with two replicas.</summary>
/// <remarks>The virtual time contains every wait, timeout and network delay, but almost no computing; the real time is all computing, of
/// three brokers on one thread.</remarks>
internal sealed class ManyPartitions(ClusterRun run)
{
    private const short CreateVersion = 5, DeleteVersion = 6;
    private const int PartitionsPerTopic = 5_000;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(0.1);

    /// <returns>Whether each step was completed.</returns>
    public static bool Run(int partitions)
    {
        using var run = new ClusterRun(1, features: Features.None with { PowerMayFail = false });
        if (run.Begin() is { } failed)
        {
            Console.WriteLine(failed);
            return false;
        }
        run.World.StepTime = TimeSpan.FromTicks(1);
        var many = new ManyPartitions(run);
        string[] topics = [.. Enumerable.Range(0, partitions / PartitionsPerTopic).Select(n => FormattableString.Invariant($"many-{n}"))];
        var victim = run.Brokers[2];
        var versionAtCrash = victim.Metadata.Version;
        return many.Step("create", link => CreateAsync(link, topics), () => run.Brokers.All(b => Led(b, topics, by: null)))
            && many.Step("fail over", null, () => run.Brokers[..2].All(b => Led(b, topics, by: victim)), victim.Crash)
            && many.Step("restart", null, () => victim.IsRunning && run.Brokers.All(b => InSync(b, topics)), victim.Start)
            && many.Step("crash all", null, () => run.Brokers.All(b => HasRestarted(b) && InSync(b, topics)), RestartAll)
            && many.Step(
                "delete", link => DeleteAsync(link, topics), () => run.Brokers.All(b => topics.All(t => b.Metadata.Topic(t) is null)));

        void RestartAll()
        {
            versionAtCrash = run.Brokers.Max(b => b.Metadata.Version);
            foreach (var broker in run.Brokers) broker.Crash();
            foreach (var broker in run.Brokers) broker.Start();
        }

        bool HasRestarted(SimulatedBroker broker) =>
            broker.Metadata.Version > versionAtCrash && run.Brokers.All(b => b.IsRunning && broker.Metadata.IsActive(b.Id))
            && Led(broker, topics, by: null);
    }

    private bool Step(string what, Func<Link, Task>? ask, Func<bool> isDone, Action? act = null)
    {
        var began = run.World.Now;
        var clock = Stopwatch.GetTimestamp();
        act?.Invoke();
        Task? asked = null;
        if (ask is not null) run.World.StartProcess(what, node => asked = AskAsync(new ClusterClient(node, ClusterRun.Hosts), ask));
        bool done;
        while (!(done = (ask is null || asked is { IsCompleted: true }) && isDone()) && run.World.Now - began < Limit)
            run.World.RunFor(Look);
        var error = asked?.Exception?.GetBaseException().Message;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{what,-10} {(done && error is null ? "" : "FAILED ")}{(run.World.Now - began).TotalSeconds,7:0.0} s virtual, "
            + $"{Stopwatch.GetElapsedTime(clock).TotalSeconds,7:0.0} s real, {GC.GetTotalMemory(false) / 1e6,7:0} MB {error}"));
        return done && error is null;
    }

    private static async Task AskAsync(ClusterClient client, Func<Link, Task> ask)
    {
        using var link = await client.ConnectAnyAsync();
        await ask(link);
    }

    private static async Task CreateAsync(Link link, string[] topics)
    {
        foreach (var topic in topics)
        {
            var request = new CreateTopicsRequest.Topic { Name = topic, NumPartitions = PartitionsPerTopic, ReplicationFactor = 2 };
            var answer = await link.AskAsync(new CreateTopicsRequest([request], 600_000), CreateVersion, Limit);
            Check(answer.Topics[0].ErrorCode, answer.Topics[0].ErrorMessage);
        }
    }

    private static async Task DeleteAsync(Link link, string[] topics)
    {
        foreach (var topic in topics)
        {
            var answer = await link.AskAsync(new DeleteTopicsRequest([new(topic)], 600_000), DeleteVersion, Limit);
            Check(answer.Responses[0].ErrorCode, answer.Responses[0].ErrorMessage);
        }
    }

    private static void Check(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None) throw new InvalidOperationException($"{error}: {message}");
    }

    /// <summary>Each partition has a leader, and another one than <paramref name="by"/>.</summary>
    private static bool Led(SimulatedBroker broker, string[] topics, SimulatedBroker? by) => topics.All(name =>
        broker.Metadata.Topic(name) is { } topic && topic.Partitions.All(p => !p.Leader.IsNone && p.Leader != by?.Id));

    private static bool InSync(SimulatedBroker broker, string[] topics) => topics.All(name =>
        broker.Metadata.Topic(name) is { } topic && topic.Partitions.All(p => p.Isr.Length == p.Replicas.Length));
}
