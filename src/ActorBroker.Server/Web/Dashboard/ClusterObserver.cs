using System.Collections.Concurrent;
using ActorBroker.Client.Connections;
using ActorBroker.Server.Monitoring;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Reads the cluster's state about once a second while dashboards are open. All dashboards of a user share it.</summary>
internal sealed class ClusterObserver : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The observer reads for this long after the last look, so the history survives a visit to another page or a short
    /// absence.</summary>
    private static readonly TimeSpan GoesOnFor = TimeSpan.FromMinutes(5);

    /// <summary>At most this part of the time is spent on reading a large cluster.</summary>
    private const double MaxLoad = 0.1;

    /// <summary>The limit of the pause. A reading that asks for a longer pause has waited for a broker that does not answer, which is no
    /// load.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(10);

    private readonly KafkaClient _client;
    private readonly ILogger _log;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new(); // The lock guards all fields below.
    private ClusterHistory _history = new();
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ConcurrentDictionary<string, Lazy<Task<string>>> _rendered = new();
    private Task _reading = Task.CompletedTask;
    private bool _isReading;
    private long _version;
    private long _lookedAt;

    public ClusterObserver(KafkaClient client, ILogger<ClusterObserver> log)
    {
        _client = client;
        _log = log;
        _time = client.Options.Time;
    }

    public T Read<T>(Func<ClusterHistory, T> read)
    {
        lock (_lock) return read(_history);
    }

    /// <summary>Waits for a state that the caller has not seen.</summary>
    /// <param name="seen">The last result of this method, or 0 for the first call.</param>
    public async Task<long> NextAsync(long seen, CancellationToken cancellation)
    {
        while (true)
        {
            Task next;
            lock (_lock)
            {
                Start();
                if (_version > seen && (_history.Health is not null || _history.Failure is not null)) return _version;
                next = _next.Task;
            }
            await next.WaitAsync(cancellation);
        }
    }

    /// <summary>Waits until the first reading is complete.</summary>
    /// <exception cref="IOException">The cluster can't be read.</exception>
    public async Task LoadAsync(CancellationToken cancellation)
    {
        for (var seen = 0L; ;)
        {
            seen = await NextAsync(seen, cancellation);
            var (isLoaded, failure) = Read(history => (history.IsLoaded, history.Failure));
            if (isLoaded) return;
            if (failure is not null) throw new IOException(failure);
        }
    }

    /// <summary>Starts reading. The server calls this when a browser loads the dashboard, so that the data is there when the browser
    /// asks.</summary>
    public void Start()
    {
        lock (_lock)
        {
            _lookedAt = _time.GetTimestamp();
            if (_isReading) return;
            _isReading = true;
            _history = new();
            _rendered = new(); // After a pause, an old history would be wrong.
            _reading = Task.Run(RunAsync, CancellationToken.None);
        }
    }

    /// <summary>Renders a page once for each state, for all dashboards that show it.</summary>
    /// <param name="key">The page with its parameters.</param>
    public Task<string> RenderAsync(string key, Func<Task<string>> render)
    {
        ConcurrentDictionary<string, Lazy<Task<string>>> rendered;
        lock (_lock) rendered = _rendered;
        return rendered.GetOrAdd(key, _ => new(render)).Value;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        Task reading;
        lock (_lock) reading = _reading;
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        var reader = new ClusterReader(_client, Update, reason => Monitoring.Log.FiguresUnknown(_log, reason));
        while (!_stopping.IsCancellationRequested)
        {
            var start = _time.GetTimestamp();
            var isFirst = Read(h => h.Health is null);
            var failure = await reader.TryReadAsync(isFirst ? Publish : () => { }, _stopping.Token);
            if (failure is not null && !_stopping.IsCancellationRequested) Log.NotRead(_log, failure);
            Publish();
            lock (_lock)
            {
                _isReading = _time.GetElapsedTime(_lookedAt) < GoesOnFor;
                if (!_isReading) return;
            }
            // The first reading is slow, because its code is new to the process.
            var pause = isFirst ? Interval : PauseAfter(_time.GetElapsedTime(start));
            await Task.Delay(pause, _time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <param name="reading">How long the last reading took.</param>
    internal static TimeSpan PauseAfter(TimeSpan reading) => TimeSpan.FromTicks(
        Math.Clamp((reading / MaxLoad).Ticks, Interval.Ticks, MaxPause.Ticks));

    private void Update(Action<ClusterHistory> update)
    {
        lock (_lock) update(_history);
    }

    private void Publish()
    {
        TaskCompletionSource published;
        lock (_lock)
        {
            _version++;
            _rendered = new();
            published = _next;
            _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        published.SetResult();
    }
}
