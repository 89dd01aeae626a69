using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Lets a join wait for the steps that write its inputs. Such an input can have no lag while its step still has a backlog, and the
/// join would then miss partners. Not thread-safe.</summary>
/// <param name="onPassed">Is called on any thread when a pass has ended.</param>
internal sealed class JoinBarrier(StepContext context, Action onPassed) : IAsyncDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>The connections are separate, because a request must not wait behind the JoinGroup of the run.</summary>
    private readonly KafkaClient _client = new(context.Client.Options);
    private readonly CancellationTokenSource _stop = new();
    private Task<Pass>? _pass;

    /// <summary>The ends of the join's inputs at two times. In between, the earlier steps have processed all records that were stored at
    /// the first time.</summary>
    public sealed record Pass(Dictionary<TopicPartition, Offset> Before, Dictionary<TopicPartition, Offset> After);

    /// <summary>Returns the running pass, or begins a new pass. All tasks of the run share it.</summary>
    public Task<Pass> PassAsync()
    {
        if (_pass is { IsCompleted: false }) return _pass;
        _pass = RunAsync(_stop.Token);
        _pass.ContinueWith(_ => onPassed(), TaskScheduler.Default);
        return _pass;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await (_pass ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // No task needs its result any more.
        _stop.Dispose();
        await _client.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<Pass> RunAsync(CancellationToken stop)
    {
        var before = await EndsAsync(context.Step, stop).ConfigureAwait(false);
        foreach (var step in context.Step.Earlier()) await AwaitAsync(step, stop).ConfigureAwait(false);
        return new(before, await EndsAsync(context.Step, stop).ConfigureAwait(false));
    }

    /// <summary>Waits until a step has committed all records that its inputs have now.</summary>
    private async Task AwaitAsync(Step step, CancellationToken stop)
    {
        var group = new GroupCoordinator(_client, step.Group);
        var wanted = await EndsAsync(step, stop).ConfigureAwait(false);
        var warnedAt = context.Time.GetTimestamp();
        for (var pause = FirstPause; ; pause = pause * 1.5 < LongestPause ? pause * 1.5 : LongestPause)
        {
            var committed = await GroupOffsets.FetchAsync(group, wanted.Keys, stop).ConfigureAwait(false);
            if (wanted.Where(end => committed.GetValueOrDefault(end.Key, Offset.Zero) < end.Value).ToList() is not [var behind, ..]) return;
            if (context.Time.GetElapsedTime(warnedAt) > context.Options.IdleTimeout)
            {
                Log.JoinWaits(context.Log, context.Step.Group, step.Group, behind.Value, behind.Key);
                warnedAt = context.Time.GetTimestamp();
            }
            await Task.Delay(pause, context.Time, stop).ConfigureAwait(false);
            if (pause < LongestPause) continue;
            // An input that was created again may never reach its earlier ends.
            var now = await EndsAsync(step, stop).ConfigureAwait(false);
            wanted = now.ToDictionary(end => end.Key, end => Offset.Min(end.Value, wanted.GetValueOrDefault(end.Key, Offset.Zero)));
        }
    }

    private async Task<Dictionary<TopicPartition, Offset>> EndsAsync(Step step, CancellationToken stop)
    {
        var setup = new TopicSetup(_client);
        var topics = await Task.WhenAll(step.Inputs.Select(input => setup.DescribeAsync(input.Topic, stop))).ConfigureAwait(false);
        var partitions = topics.SelectMany(topic => topic.Partitions, (topic, each) => new TopicPartition(topic.Name!, each.Index));
        return await CommittedReader.EndsAsync(_client, partitions, stop).ConfigureAwait(false);
    }
}
