using ActorBroker.Tests.Simulation.Simulator.Clients;
using Xunit;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Tests.Simulation.Simulator;

internal static partial class Regressions
{
    /// <summary>A broker woke from a pause, routed a message by its old bindings, and confirmed it without the newly bound queue.</summary>
    public static void A_broker_without_its_lease_routes_no_message_by_old_bindings()
    {
        using var run = new ClusterRun(1, features: Features.None with { Amqp = true });
        Assert.Null(run.Begin());
        var paused = run.Brokers[2];
        Task? done = null;
        run.World.StartProcess("c3", node => done = RunAsync(new(node, ClusterRun.Hosts)));
        Assert.True(run.World.RunUntil(() => done is { IsCompleted: true }, Limit));
        Assert.Null(done!.Exception);

        Task RunAsync(ClusterClient client) => AmqpLink.RetryAsync(client, async publisher =>
        {
            if (publisher.Host != paused.Host) throw new IOException("The publisher needs the broker that pauses.");
            await publisher.AskAsync(new ConfirmSelect());
            await AmqpLink.RetryAsync(client, async other =>
            {
                if (other.Host == paused.Host) throw new IOException("The binding needs another broker.");
                await other.AskAsync(new QueueDeclare("late", Durable: true));
                await other.AskAsync(new ExchangeDeclare("x", "fanout"));
                run.World.Pause(paused.Node!);
                await Task.Delay(TimeSpan.FromSeconds(4), client.Node.Time);
                await other.AskAsync(new QueueBind("late", "x", ""));
            });
            await publisher.PublishAsync("x", "body", default);
            await client.PauseAsync(0.1);
            run.World.Resume(paused.Node!);
            Assert.IsType<BasicAck>(await publisher.ReceiveAsync());
        });
    }
}
