using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Connections;

/// <summary>Requests of each purpose have connections of their own. A broker answers the requests of a connection one after the other,
/// and a Fetch may wait for records.</summary>
internal enum Purpose
{
    General,
    Fetch,
    Coordinator,
    Produce,

    /// <summary>Requests that wait for queues, for up to 25 seconds.</summary>
    Management,
}

/// <summary>The metadata of a cluster, and the connections to its brokers.</summary>
internal sealed partial class KafkaClient(ClientOptions options) : IAsyncDisposable
{
    private readonly Lock _lock = new();

    /// <summary>The last attempt to connect for each broker and purpose. Later attempts have higher numbers.</summary>
    private readonly Dictionary<(HostAndPort, Purpose), (Task<BrokerConnection> Task, long Number)> _connections = [];
    private long _attempts;
    private ClusterMetadata _metadata = ClusterMetadata.Empty;
    private readonly ILogger _log = options.Logging.CreateLogger<KafkaClient>();
    private readonly CancellationTokenSource _closing = new();
    private volatile bool _hasConnected;
    private NoBrokerException? _outage;

    public ClientOptions Options { get; } = options;

    /// <summary>The result of the last <see cref="RefreshAsync(IReadOnlyCollection{string}?, CancellationToken, bool)"/>.</summary>
    public ClusterMetadata Metadata => Volatile.Read(ref _metadata);

    /// <summary>The error of the last attempt to reach any broker, or null if a broker answered.</summary>
    public NoBrokerException? Outage => Volatile.Read(ref _outage);

    /// <summary>Occurs when a broker in this process announces changed leaders, topics or brokers. Handlers run on the thread of a
    /// connection, so they must not block.</summary>
    public event Action? MetadataChanged;

    /// <summary>Requests metadata of topics from any broker and updates <see cref="Metadata"/>.</summary>
    /// <param name="topics">The topics, or null for all topics.</param>
    public Task<ClusterMetadata> RefreshAsync(
        IReadOnlyCollection<string>? topics, CancellationToken cancellation, bool allowAutoTopicCreation = false) =>
        RefreshAsync(topics?.Select(t => new MetadataRequest.Topic(t)).ToArray(), allowAutoTopicCreation, cancellation);

    /// <summary>Requests metadata of topics whose names are unknown.</summary>
    public Task<ClusterMetadata> RefreshByIdAsync(IReadOnlyCollection<TopicId> topics, CancellationToken cancellation) =>
        RefreshAsync([.. topics.Select(id => new MetadataRequest.Topic(null, id))], allowAutoTopicCreation: false, cancellation);

    private async Task<ClusterMetadata> RefreshAsync(
        MetadataRequest.Topic[]? topics, bool allowAutoTopicCreation, CancellationToken cancellation)
    {
        var connection = await AnyAsync(cancellation);
        var response = await connection.SendAsync(
            new MetadataRequest
            {
                Topics = topics,
                AllowAutoTopicCreation = allowAutoTopicCreation,
                IncludeKinds = true,
            },
            cancellation);
        KafkaException.ThrowIfError(response.ErrorCode);
        lock (_lock) // A concurrent response may contain other topics, which must not be lost.
        {
            var metadata = new ClusterMetadata(response, older: topics is null ? null : Metadata);
            Volatile.Write(ref _metadata, metadata);
            return metadata;
        }
    }

    /// <summary>Returns a connection to the least loaded broker. On a tie, brokers of the metadata precede the bootstrap servers.</summary>
    /// <exception cref="NoBrokerException">No broker answers.</exception>
    public async Task<BrokerConnection> AnyAsync(CancellationToken cancellation)
    {
        List<IOException> failed = [];
        foreach (var address in Metadata.Brokers.Concat(Options.BootstrapServers).Distinct().OrderBy(RankOf).ToList())
        {
            try
            {
                var connection = await ConnectionAsync(address, Purpose.General, cancellation);
                _hasConnected = true;
                if (Interlocked.Exchange(ref _outage, null) is not null) LogBrokerAnswers(_log, address);
                return connection;
            }
            catch (IOException e)
            {
                failed.Add(e);
            }
            // This client may be able to use only some brokers. For example, a broker may not let it act for a user.
            catch (KafkaException e)
                when (e.Code == ErrorCode.SecurityDisabled || (e.Code == ErrorCode.UnsupportedVersion && Options.ActsFor is not null))
            {
                failed.Add(new(e.Message, e));
            }
        }
        var error = new NoBrokerException(failed, isRetriable: _hasConnected || !Options.IsCommand);
        if (Interlocked.Exchange(ref _outage, error) is null) LogNoBroker(_log, error.Message);
        throw error;
    }

    /// <exception cref="KafkaException">The metadata do not contain this broker (<see cref="ErrorCode.BrokerNotAvailable"/>).</exception>
    public Task<BrokerConnection> BrokerAsync(BrokerId broker, Purpose purpose, CancellationToken cancellation) =>
        Metadata.AddressOf(broker) is { } address
            ? ConnectionAsync(address, purpose, cancellation)
            : throw new KafkaException(ErrorCode.BrokerNotAvailable, $"Broker {broker} is not in the cluster's metadata");

    /// <summary>A connection for requests to the controller, which creates and changes topics.</summary>
    public async Task<BrokerConnection> ControllerAsync(CancellationToken cancellation)
    {
        var metadata = await RefreshAsync([], cancellation);
        if (metadata.Response.ControllerId.IsNone)
            throw new KafkaException(ErrorCode.BrokerNotAvailable, "The cluster currently has no controller");
        // Any broker forwards to the controller and answers after it has applied the change, so the next command to that broker sees it.
        return await AnyAsync(cancellation);
    }

    /// <exception cref="ObjectDisposedException">The client was closed.</exception>
    public async Task<BrokerConnection> ConnectionAsync(HostAndPort address, Purpose purpose, CancellationToken cancellation)
    {
        Task<BrokerConnection> connecting;
        lock (_lock)
        {
            if (_closing.IsCancellationRequested) throw new ObjectDisposedException(nameof(ActorBrokerClient), "The client was closed");
            if (!_connections.TryGetValue((address, purpose), out var known) || HasFailed(known.Task))
                known = _connections[(address, purpose)] =
                    (Task.Run(() => ConnectAsync(address, purpose), CancellationToken.None), ++_attempts);
            connecting = known.Task;
        }
        return await connecting.WaitAsync(cancellation).ConfigureAwait(false);
    }

    private static bool HasFailed(Task<BrokerConnection> connecting) =>
        connecting.IsCompleted && (!connecting.IsCompletedSuccessfully || connecting.Result.IsBroken);

    /// <summary>Ranks a broker by its unanswered requests. A fetch waits on purpose and does not count. A broker without a connection comes
    /// after the idle brokers. Brokers whose connection has failed come last and take turns, because a broker that is partitioned from its
    /// cluster accepts each new connection and closes it at the metadata request.</summary>
    private (long FailedAttempt, int Load) RankOf(HostAndPort address)
    {
        lock (_lock)
        {
            if (_connections.TryGetValue((address, Purpose.General), out var last) && HasFailed(last.Task)) return (last.Number, 0);
            var load = -1;
            foreach (var purpose in (ReadOnlySpan<Purpose>)[Purpose.General, Purpose.Produce])
                if (_connections.GetValueOrDefault((address, purpose)).Task
                    is { IsCompletedSuccessfully: true, Result: { IsBroken: false } connection })
                    load = Math.Max(load, 0) + (2 * connection.InFlight);
            return (0, load < 0 ? 1 : load);
        }
    }

    private async Task<BrokerConnection> ConnectAsync(HostAndPort address, Purpose purpose)
    {
        var used = purpose == Purpose.Coordinator && Options.MemberClientId is { } id ? Options with { ClientId = id } : Options;
        var connection = await BrokerConnection.ConnectAsync(address, used, _closing.Token);
        if (purpose == Purpose.General) connection.MetadataChanged = () => MetadataChanged?.Invoke(); // One connection is enough.
        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        if (_closing.IsCancellationRequested) return;
        await _closing.CancelAsync().ConfigureAwait(false);
        Task<BrokerConnection>[] all;
        lock (_lock)
        {
            all = [.. _connections.Values.Select(attempt => attempt.Task)];
            _connections.Clear();
        }
        foreach (var connecting in all)
        {
            await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (connecting.IsCompletedSuccessfully) await connecting.Result.DisposeAsync();
        }
        _closing.Dispose();
    }

    [LoggerMessage(9601, LogLevel.Warning, "No broker is reachable; the client will keep retrying: {Why}")]
    private static partial void LogNoBroker(ILogger logger, string why);

    [LoggerMessage(9602, LogLevel.Information, "The broker at {Address} is now reachable")]
    private static partial void LogBrokerAnswers(ILogger logger, HostAndPort address);
}

/// <summary>No broker answers.</summary>
/// <param name="failed">The error of each address.</param>
internal sealed class NoBrokerException(IReadOnlyList<IOException> failed, bool isRetriable)
    : IOException(
        failed.Count == 1 ? failed[0].Message : $"No broker is reachable.\n  {string.Join("\n  ", failed.Select(e => e.Message))}",
        failed[^1])
{
    public bool IsRetriable => isRetriable;
}
