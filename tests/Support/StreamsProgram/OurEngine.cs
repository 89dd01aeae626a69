using ActorBroker.Streams;
using Akka.Actor;

namespace ActorBroker.Tests.Support.StreamsProgram;

/// <summary>The topologies in ActorBroker.Streams, with the default serializers, so results are JSON.</summary>
internal static class OurEngine
{
    public static async Task RunAsync(Job job, Task stop)
    {
        var system = ActorSystem.Create("streams", $"akka.loglevel = WARNING, actorbroker.client.bootstrap.servers = \"{job.Servers}\"");
        await using (var running = await Build(job).StartAsync(system, new(job.StateDirectory) { CommitInterval = job.CommitInterval }))
            await await Task.WhenAny(stop, running.Completion);
        await system.Terminate();
    }

    private static Topology Build(Job job)
    {
        var topology = new Topology(job.Application);
        TopicStream<string> Stream(string topic) => topology.Stream<string>(topic);

        foreach (var name in job.Operators)
            _ = name switch
            {
                "count" => (object)Stream(name).Count(job.Output(name)),
                "aggregate" => Stream(name).Aggregate(job.Output(name), () => 0L, Job.Fold),
                "tumbling" => Stream(name).Tumbling(Job.WindowSize, Job.Grace).Count(job.Output(name)),
                "hopping" => Stream(name).Hopping(Job.WindowSize, Job.Advance, Job.Grace).Count(job.Output(name)),
                "table-join" => Stream(name).JoinTable(job.Output(name), Stream(Job.Other(name)), Job.Pair),
                "stream-join" or "disordered-join" =>
                    Stream(name).Join(job.Output(name), Stream(Job.Other(name)), Job.JoinWithin, Job.Grace, Job.Pair),
                _ => throw new ArgumentException($"There is no operator {name}"),
            };
        return topology;
    }
}
