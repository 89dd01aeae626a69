using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Shares;

/// <summary>Sends the heartbeats of a member of a share group in the background, and knows the partitions from which it may
/// fetch.</summary>
internal sealed class ShareMembership : IAsyncDisposable
{
    private const int LeavingEpoch = -1;

    private readonly GroupCoordinator _coordinator;
    private readonly ClientOptions _client;
    private readonly string[] _topics;
    private readonly ILogger _log;
    private readonly Action _changed;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TopicIdPartition[] _assigned = [];
    private int _epoch;

    /// <param name="changed">Called after each new assignment, and when the group has refused the member.</param>
    public ShareMembership(GroupCoordinator coordinator, string[] topics, ILogger log, Action changed)
    {
        (_coordinator, _client, _topics, _log, _changed) = (coordinator, coordinator.Client.Options, topics, log, changed);
        Running = Task.Run(RunAsync);
        Running.ContinueWith(_ => changed(), TaskScheduler.Default);
    }

    /// <summary>The id has the format of Kafka's Uuid, because Kafka's brokers parse it.</summary>
    public string Id { get; } = TopicId.Read(Guid.NewGuid().ToByteArray()).ToString();

    public IReadOnlyList<TopicIdPartition> Assigned => _assigned;

    /// <summary>Fails when the group refuses the member with an error that can't be retried.</summary>
    public Task Running { get; }

    /// <summary>Ends when the group has accepted the member for the first time, or fails as <see cref="Running"/> does.</summary>
    public Task Joined => Task.WhenAny(_accepted.Task, Running).Unwrap();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The reader has thrown the error of the group.
        _stop.Dispose();
        if (_epoch == 0) return;
        using var limit = new CancellationTokenSource(_client.ConnectTimeout, _client.Time);
        try
        {
            await SendAsync(LeavingEpoch, limit.Token);
        }
        catch (Exception e) // The group removes the member when its session ends.
        {
            Log.LeaveFailed(_log, _coordinator.GroupId, e.Message);
        }
    }

    private async Task RunAsync()
    {
        for (var backoff = _client.RetryBackoff; ;)
        {
            try
            {
                var response = await SendAsync(_epoch, _stop.Token);
                (_epoch, backoff) = (response.MemberEpoch, _client.RetryBackoff);
                _accepted.TrySetResult();
                if (response.Assignment is { } topics)
                {
                    _assigned = [.. topics.SelectMany(t => t.Partitions, (t, partition) => new TopicIdPartition(t.TopicId, partition))];
                    _changed();
                }
                await Task.Delay(TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs), _client.Time, _stop.Token);
            }
            catch (KafkaException e) when (e.Code is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch && _epoch != 0)
            {
                Log.Removed(_log, _coordinator.GroupId, e.Message);
                (_epoch, _assigned) = (0, []);
            }
            catch (Exception e) when (Retry.IsRetriable(e))
            {
                Log.HeartbeatFailed(_log, _coordinator.GroupId, e.Message);
                _coordinator.Forget();
                await Task.Delay(backoff, _client.Time, _stop.Token);
                backoff = Retry.NextBackoff(_client, backoff);
            }
        }
    }

    /// <summary>Each heartbeat names the topics, so that its answer has the whole assignment even if the last answer was lost.</summary>
    private async Task<GroupHeartbeatResponse> SendAsync(int epoch, CancellationToken cancellation)
    {
        var connection = await _coordinator.ConnectAsync(cancellation);
        var response = await connection.SendAsync(
            new ShareGroupHeartbeatRequest
            {
                GroupId = _coordinator.GroupId,
                MemberId = Id,
                MemberEpoch = epoch,
                SubscribedTopicNames = _topics,
            },
            cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response;
    }
}
