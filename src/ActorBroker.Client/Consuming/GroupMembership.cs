using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Consuming;

/// <summary>Keeps a member in its group with any <see cref="GroupProtocol"/>. It joins, sends heartbeats and retries in the background,
/// whether the application reads or not. Disposing it leaves the group.</summary>
internal sealed class GroupMembership : IAsyncDisposable
{
    private readonly GroupProtocol _protocol;
    private readonly ConsumerPartitions? _partitions;
    private readonly ClientOptions _client;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _stop = new();
    private readonly Signal _reads = new();

    /// <summary>The delay after the next failed step.</summary>
    private TimeSpan _backoff;

    /// <param name="partitions">The consumer's partitions, which reveal a stuck application and pass errors to it. Null for a share group,
    /// whose members own no partitions: an error that is not retriable then ends <see cref="Running"/>.</param>
    public GroupMembership(GroupProtocol protocol, ConsumerPartitions? partitions)
    {
        _protocol = protocol;
        _partitions = partitions;
        _client = protocol.Coordinator.Client.Options;
        _log = _client.Logging.CreateLogger<GroupMembership>();
        _backoff = protocol.FirstBackoff;
        Running = Task.Run(RunAsync);
    }

    public Committer Committer => _protocol.Committer;

    /// <summary>Completes when the member has first joined. In a consumer group, it then has its first partitions, if any.</summary>
    public Task Joined => _protocol.Joined.Task;

    /// <summary>The loop. It fails if the member can't continue, and is canceled by the disposal.</summary>
    public Task Running { get; }

    private string GroupId => _protocol.Coordinator.GroupId;

    /// <summary>The application asks for records. A member that has left the group joins again.</summary>
    public void Reads() => _reads.Set();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The application gets the error when it reads.
        await LeaveAsync();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                _stop.Token.ThrowIfCancellationRequested();
                if (_partitions?.FindStuck(_client.Time) is { } stuck) await LeaveStuckAsync(stuck, _partitions.MaxPollInterval);
                var interval = await StepAsync();
                await _protocol.ReconcileAsync(_stop.Token);
                if (interval > TimeSpan.Zero && !_protocol.IsStepDue) await _protocol.Wakeup.WaitAsync(interval, _client.Time, _stop.Token);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException && _partitions is not null)
        {
            Report(e, _partitions);
            throw;
        }
    }

    /// <returns>The time until the next step.</returns>
    private async Task<TimeSpan> StepAsync()
    {
        try
        {
            var interval = await _protocol.StepAsync(_stop.Token);
            _backoff = _protocol.FirstBackoff;
            return interval;
        }
        catch (KafkaException e) when (_protocol.IsRemoval(e.Code))
        {
            Log.Removed(_log, GroupId, e.Message);
            await _protocol.LoseAsync(e.Code);
        }
        catch (Exception e) when (_protocol.IsRetriable(e))
        {
            Log.HeartbeatFailed(_log, GroupId, e.Message);
            _protocol.Coordinator.Forget();
            _protocol.StepFailed();
            await Task.Delay(_backoff, _client.Time, _stop.Token);
            _backoff = Retry.NextBackoff(_client, _backoff);
        }
        catch (Exception e) when (e is not OperationCanceledException && _partitions is not null)
        {
            // The application gets the error when it reads, and its next read tries again.
            _reads.Clear();
            Report(e, _partitions);
            await LoseUntilReadAsync();
        }
        return TimeSpan.Zero;
    }

    private void Report(Exception error, ConsumerPartitions partitions)
    {
        partitions.Failed(error);
        _protocol.Joined.TrySetException(error);
    }

    /// <summary>Leaves the group because the application makes no progress, so that other members process the records.</summary>
    private async Task LeaveStuckAsync(string stuck, TimeSpan maxPollInterval)
    {
        _reads.Clear();
        Log.Stuck(_log, GroupId, stuck, maxPollInterval);
        ConsumerMetrics.Stuck(GroupId);
        await LeaveAsync();
        await LoseUntilReadAsync();
    }

    private async Task LoseUntilReadAsync()
    {
        await _protocol.LoseAsync(ErrorCode.None);
        await _reads.WaitAsync(_stop.Token);
    }

    /// <summary>Leaves the group, so that the other members need not wait for the end of the session.</summary>
    private async Task LeaveAsync()
    {
        if (!_protocol.MustLeave) return;
        using var limit = new CancellationTokenSource(_client.ConnectTimeout, _client.Time);
        try
        {
            var connection = await _protocol.Coordinator.ConnectAsync(limit.Token);
            await _protocol.LeaveAsync(connection, limit.Token);
        }
        catch (Exception e) // The group removes the member when its session ends.
        {
            Log.LeaveFailed(_log, GroupId, e.Message);
        }
    }
}
