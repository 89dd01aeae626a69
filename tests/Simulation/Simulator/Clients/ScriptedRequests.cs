using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.World;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Single requests of scripted scenarios.</summary>
internal static class ScriptedRequests
{
    /// <summary>Sends a request from a new client process, and runs the world until the response arrives.</summary>
    public static T Ask<T>(this SimulatedWorld world, SimulatedBroker broker, Func<Link, Task<T>> ask)
    {
        Task<T>? response = null;
        world.StartProcess(FormattableString.Invariant($"client{world.Steps}"), node => response = AskAsync(new(node, [broker.Host])));
        Assert.True(world.RunUntil(() => response is { IsCompleted: true }, TimeSpan.FromMinutes(1)));
        return response!.GetAwaiter().GetResult();

        async Task<T> AskAsync(ClusterClient client)
        {
            using var link = await client.ConnectAnyAsync();
            return await ask(link);
        }
    }
}
