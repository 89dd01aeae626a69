using ActorBroker.Copying;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Unit.Copying;

public sealed class BackgroundRunsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<string> _reports = [];

    [Fact]
    public async Task A_failed_run_is_reported_and_restarts_after_a_delay()
    {
        var restarted = new TaskCompletionSource();
        var runs = new BackgroundRuns<string>(_time, FailOnce, Report);

        runs.Start("a");
        Assert.Equal(["a: failed"], _reports);
        Assert.False(restarted.Task.IsCompleted);

        _time.Advance(TimeSpan.FromSeconds(5));
        await restarted.Task.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["a"], runs.StopAllBut([]));

        Task FailOnce(string key, CancellationToken stopped)
        {
            if (_reports.Count == 0) throw new IOException("failed");
            restarted.SetResult();
            return Task.Delay(Timeout.Infinite, stopped);
        }
    }

    [Fact]
    public void A_failure_after_the_stop_is_not_reported_because_it_would_replace_the_status_of_a_successor()
    {
        BackgroundRuns<string>? runs = null;
        runs = new(_time, StopAndFail, Report);

        runs.Start("a");

        Assert.False(runs.IsRunning("a"));
        Assert.Empty(_reports);

        Task StopAndFail(string key, CancellationToken stopped)
        {
            runs?.StopAllBut([]);
            throw new IOException("interrupted");
        }
    }

    private void Report(string key, Exception failure) => _reports.Add($"{key}: {failure.Message}");
}
