using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Streams.Deployment;
using ActorBroker.Streams.Tasks;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Running;

/// <summary>Runs a step on this instance, and starts a new run after each transient failure.</summary>
/// <param name="client">The options of the step's connections, whose client id for coordinators names the instance.</param>
/// <param name="deployed">What the start of the topology has prepared.</param>
internal sealed class StepRunner(Step step, StreamsOptions options, ClientOptions client, DeployedStep deployed, ILogger log)
{
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    /// <summary>The open transaction of a crashed instance delays all readers of its topics for this long, as in Kafka Streams.</summary>
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(10);

    /// <summary>All runs have one id, so that each aborts the open transaction of the previous run at once.</summary>
    private readonly ProducerOptions _producing = ProducerOptionsOf(client.Settings, $"{step.Group}-{Guid.NewGuid():N}");

    /// <summary>For each input, the least number of source partitions that its records have shown.</summary>
    private readonly int[] _seenSources = new int[step.Inputs.Length];
    private volatile StepRun? _run;

    public Step Step => step;

    /// <summary>The number of the step's tasks. It never changes for a step with state by key.</summary>
    public int Partitions { get; } = deployed.Topics.Partitions;

    /// <summary>Runs until the cancellation.</summary>
    /// <exception cref="Exception">A failure needs a person, such as a <see cref="TopologyException"/> or a missing right.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        var backoff = MinBackoff;
        for (var prepared = deployed; !stop.IsCancellationRequested; prepared = null)
            try
            {
                _run = null;
                await RunOnceAsync(prepared, stop).ConfigureAwait(false);
            }
            catch (Exception e) when (StepPermissions.Explain(step, e) is { } refused)
            {
                throw refused;
            }
            catch (OffsetGapException e)
            {
                var writer = Array.Find(step.Inputs, input => input.Topic == e.Partition.Topic)?.Writer;
                var remedy = writer is null
                    ? "If the step was renamed, restore its name to keep its state. If it has fallen behind, a higher "
                        + "min.compaction.lag.ms prevents further losses."
                    : "Set the topic's min.compaction.lag.ms to more than the age of the oldest input record, and produce the records "
                        + $"again with {writer.ResetCommand}.";
                throw new TopologyException(
                    $"Step '{step.Name}' can't continue. {e.Message} {remedy} "
                    + "To accept the loss instead, start once with StreamsOptions.FailOnDataLoss = false.", e);
            }
            catch (Exception e) when (RefusedRecord(e) is { } refusal)
            {
                throw new TopologyException(
                    $"A topic rejected records from step '{step.Name}'. Change the topic's configuration or, if a record is too large, "
                    + $"lower max.request.size so that the failure policy handles it. {refusal.Message}", refusal);
            }
            catch (Exception e) when (!IsFatal(e)) // The next run, or the next owner, continues after the last commit.
            {
                if (e is OperationCanceledException && stop.IsCancellationRequested) return;
                if (e is NewOriginException found) _seenSources[Array.IndexOf(step.Inputs, found.Input)] = found.Origin + 1;
                if (_run is { HasCommitted: true }) backoff = MinBackoff;
                Log.Restarts(log, e, step.Group, backoff, e.Message);
                StreamsMetrics.Restarted(step.Group);
                await Task.Delay(backoff, client.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                backoff = backoff * 2 < MaxBackoff ? backoff * 2 : MaxBackoff;
            }
    }

    /// <inheritdoc cref="StepRun.QueryAsync"/>
    public Task<StoredSlot[]?> QueryAsync(int partition, RecordKey key, CancellationToken cancellation) =>
        _run?.QueryAsync(partition, key, cancellation) ?? Task.FromResult<StoredSlot[]?>(null);

    private async Task RunOnceAsync(DeployedStep? prepared, CancellationToken stop)
    {
        var connections = new KafkaClient(client);
        await using var disconnecting = connections.ConfigureAwait(false);
        var deployer = new StepDeployer(connections, [.. step.Earlier(), step], options, log);
        prepared ??= (await deployer.DeployAsync(stop).ConfigureAwait(false))[step.Name];
        var topics = prepared.Topics with { Sources = [.. prepared.Topics.Sources.Zip(_seenSources, Math.Max)] };
        var run = new StepRun(new(step, options, topics, prepared.Record, connections, _producing, log));
        await using var leaving = run.ConfigureAwait(false);
        _run = run;
        await run.RunAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Finds a refusal that each run would get again, because it would send the same record.</summary>
    private static Exception? RefusedRecord(Exception? error) => error
        is null or KafkaException { Code: ErrorCode.InvalidRecord or ErrorCode.MessageTooLarge or ErrorCode.InvalidTimestamp }
        ? error
        : RefusedRecord(error.InnerException);

    private static bool IsFatal(Exception error) =>
        error is TopologyException or ClientConfigException or DllNotFoundException or TypeInitializationException
            or KafkaException { Code: ErrorCode.UnsupportedVersion or ErrorCode.InvalidTransactionTimeout }
        || (error.InnerException is { } cause && IsFatal(cause));

    /// <summary>Queries and joins find a key by murmur2, so a step does not use the program's partitioner.</summary>
    /// <exception cref="ClientConfigException">The settings exclude transactions.</exception>
    private static ProducerOptions ProducerOptionsOf(ClientSettings settings, string id)
    {
        var given = new ProducerOptions(settings) { TransactionalId = id, Partitioner = null, Interceptors = [], AsOwner = true };
        if (!given.Idempotent) throw new ClientConfigException(
            "Topologies use transactions, which require enable.idempotence=true and acks=all");
        return settings.Given.Any(setting => setting is { Key: "transaction.timeout.ms", Value: not null })
            ? given
            : given with { TransactionTimeout = TransactionTimeout };
    }
}
