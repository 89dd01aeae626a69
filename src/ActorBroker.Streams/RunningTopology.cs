using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Hosting;
using ActorBroker.Streams.Deployment;
using ActorBroker.Streams.Running;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>
/// A running instance of a <see cref="Topology"/>. After a broker, transaction or store failure, its steps log a warning and resume from
/// their last commit.
/// </summary>
public sealed class RunningTopology : IAsyncDisposable
{
    private readonly Dictionary<string, StepRunner> _runners;
    private readonly QueryRouter _router;
    private readonly CancellationTokenSource _stop = new();

    private RunningTopology(
        Topology topology, ActorSystem system, StreamsOptions options, string name, Dictionary<string, StepRunner> runners, ILogger log)
    {
        var client = SystemClient.Get(system);
        _runners = runners;
        _router = new(system, client.Client, options.QueryTimeout);
        var queries = system.ActorOf(Props.Create(() => new QueryActor(runners)), name);
        var purger = new RepartitionPurger(topology, client.Client.Options, log);
        Completion = Task.Run(async () =>
        {
            try
            {
                var steps = runners.Values.Select(runner => Task.Run(() => RunAsync(runner, topology, log)));
                await Task.WhenAll([.. steps, purger.RunAsync(options.PurgeInterval, _stop.Token)]).ConfigureAwait(false);
            }
            finally
            {
                system.Stop(queries);
                client.Sources.Remove(this);
            }
        });
        if (!client.Sources.TryAdd(this)) _stop.Cancel();
        // The system may terminate without a coordinated shutdown.
        system.WhenTerminated.ContinueWith(_ => _stop.Cancel(), _stop.Token, TaskContinuationOptions.None, TaskScheduler.Default);
    }

    /// <summary>
    /// Completes when the instance has stopped. The task faults if a step requires manual intervention, for example with a
    /// <see cref="TopologyException"/> or because a permission is missing. The other steps of this instance then stop too.
    /// </summary>
    public Task Completion { get; }

    /// <summary>
    /// Returns the committed state of a key in a step. If another instance owns the key, the query is forwarded over Akka.Remote. While the
    /// key's partition is being moved or restored, the query waits.
    /// </summary>
    /// <exception cref="TimeoutException">The key's owner did not respond within <see cref="StreamsOptions.QueryTimeout"/>.</exception>
    /// <exception cref="ArgumentException">The step does not belong to this topology.</exception>
    /// <exception cref="InvalidOperationException">The instance has stopped.</exception>
    public async Task<TView> AskAsync<T, TView>(StatefulStream<T, TView> step, RecordKey key, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (!_runners.TryGetValue(step.Step.Name, out var runner) || runner.Step.Group != step.Step.Group)
            throw new ArgumentException($"Step '{step.Step.Group}' does not exist on this instance.", nameof(step));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stop.Token);
        try
        {
            either.Token.ThrowIfCancellationRequested();
            return step.View(await _router.AskAsync(runner, key, either.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new InvalidOperationException("The instance has stopped. Await its Completion task to see why.");
        }
    }

    /// <summary>
    /// Commits completed work and leaves the groups so that other instances can take over immediately. The commit is abandoned after ten
    /// seconds. This method does not rethrow a failure from <see cref="Completion"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // RunAsync has logged the failure.
    }

    internal static async Task<RunningTopology> StartAsync(
        Topology topology, ActorSystem system, StreamsOptions options, CancellationToken cancellation)
    {
        topology.Validate(options);
        options = options with { StateDirectory = Directory.CreateDirectory(options.StateDirectory).FullName };
        var client = ActorBrokerClient.Get(system).Options;
        var log = client.Logging.CreateLogger<RunningTopology>();
        var name = $"streams-{topology.ApplicationId}-{Guid.NewGuid().ToString("N")[..8]}";
        var queries = new RootActorPath(((ExtendedActorSystem)system).Provider.DefaultAddress) / "user" / name;
        var member = client with { MemberClientId = QueryRouter.ClientIdOf(client.ClientId, queries) };
        var connections = new KafkaClient(client);
        await using var disconnecting = connections.ConfigureAwait(false);
        var deployed = await new StepDeployer(connections, topology.Steps, options, log).DeployAsync(cancellation).ConfigureAwait(false);
        var runners = topology.Steps.ToDictionary(
            step => step.Name, step => new StepRunner(step, options, member, deployed[step.Name], log));
        return new(topology, system, options, name, runners, log);
    }

    private async Task RunAsync(StepRunner runner, Topology topology, ILogger log)
    {
        try
        {
            await runner.RunAsync(_stop.Token).ConfigureAwait(false);
        }
        catch (Exception e) // Completion fails only when all steps have ended, and a program may never await it.
        {
            Log.Stopped(log, e, topology.ApplicationId, e.Message);
            await _stop.CancelAsync().ConfigureAwait(false);
            throw;
        }
    }
}
