using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Streams.Tasks;
using Akka.Actor;

namespace ActorBroker.Streams.Running;

/// <summary>Finds the owner of a key and asks it. The client id of each member ends with the path of its <see cref="QueryActor"/>, so the
/// description of the step's group says where each partition is.</summary>
internal sealed class QueryRouter(ActorSystem system, ActorBrokerClient client, TimeSpan timeout)
{
    private const string Separator = "@akka";

    private readonly ConcurrentDictionary<(string Group, int Partition), string> _owners = new();

    public static string ClientIdOf(string clientId, ActorPath queries) => $"{clientId}@{queries}";

    /// <exception cref="TimeoutException">No owner has answered in time.</exception>
    public async Task<StoredSlot[]> AskAsync(StepRunner runner, RecordKey key, CancellationToken cancellation)
    {
        var partition = Murmur2.PartitionOf(key.Bytes.Span, runner.Partitions);
        var why = "the step is busy committing.";
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter((int)Math.Min(timeout.Ms(), int.MaxValue));
        try
        {
            for (var backoff = client.Options.RetryBackoff; ; backoff = Retry.NextBackoff(client.Options, backoff))
            {
                if (await runner.QueryAsync(partition, key, limit.Token).ConfigureAwait(false) is { } local) return local;
                (var remote, why) = await AskOwnerAsync(runner.Step, partition, key, limit.Token).ConfigureAwait(false);
                if (remote is not null) return remote;
                _owners.TryRemove((runner.Step.Group, partition), out _);
                await Task.Delay(backoff, client.Options.Time, limit.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"Partition {partition} of step '{runner.Step.Name}' did not respond within {timeout}: {why}");
        }
    }

    private async Task<(StoredSlot[]? Slots, string Why)> AskOwnerAsync(
        Step step, int partition, RecordKey key, CancellationToken cancellation)
    {
        string? owner = null;
        try
        {
            owner = _owners.GetValueOrDefault((step.Group, partition))
                ?? await FindAsync(step, partition, cancellation).ConfigureAwait(false);
            if (owner is null) return (null, "the partition is not assigned to any instance.");
            var query = new QueryActor.Query(step.Name, partition, key.Bytes.ToArray());
            var answer = await system.ActorSelection(owner).Ask<QueryActor.Answer>(query, QueryActor.Timeout, cancellation)
                .ConfigureAwait(false);
            return (answer.Slots, $"{owner} is restoring its state or is overloaded.");
        }
        catch (Exception e) when (e is AskTimeoutException || (e is OperationCanceledException && owner is not null))
        {
            return (null, $"{owner} is not responding. Instances in different actor systems need Akka.Remote.");
        }
        catch (Exception e) when (Retry.IsRetriable(e) || e is KafkaException { Code: ErrorCode.GroupIdNotFound })
        {
            return (null, e.Message);
        }
    }

    private async Task<string?> FindAsync(Step step, int partition, CancellationToken cancellation)
    {
        var group = await client.Admin.DescribeGroupAsync(step.Group, cancellation).ConfigureAwait(false);
        foreach (var member in group.Members)
            if (member.ClientId.IndexOf(Separator, StringComparison.Ordinal) is >= 0 and var at)
                foreach (var owned in member.Partitions) _owners[(step.Group, owned.Partition)] = member.ClientId[(at + 1)..];
        return _owners.GetValueOrDefault((step.Group, partition));
    }
}
