using System.Text.Json;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Security;
using ActorBroker.Diagnostics;
using ActorBroker.Server.Web;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Monitoring;

/// <summary>Reads the cluster once in each <c>monitor.interval.ms</c>, whether or not a dashboard is open. It stores the history of rates
/// and lags, and raises alarms.</summary>
/// <remarks>Every broker runs one and depends on no topic, controller or leader for it, because it is needed most when those
/// fail.</remarks>
internal sealed class ClusterMonitor : IAsyncDisposable
{
    /// <summary>The same failure usually repeats in every reading.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(10);

    /// <summary>A disk that has stalled must not delay the broker's stop or the alarm about that disk.</summary>
    private static readonly TimeSpan DiskWait = TimeSpan.FromSeconds(2);

    /// <summary>Without the stored alarms, their ends would never be announced.</summary>
    private static readonly TimeSpan FirstDiskWait = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ReadRetryDelay = TimeSpan.FromSeconds(1);

    private readonly EmbeddedBroker _broker;
    private readonly ILogger _log;
    private readonly TimeProvider _time = TimeProvider.System;
    private readonly TimeSpan _interval;
    private readonly AlarmFile _alarmFile;
    private readonly AlarmWebhook? _webhook;
    private readonly RepeatedEvent _storageFailures;
    private readonly RepeatedEvent _deliveryFailures;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    /// <summary>The last work on the files. It never fails, and no other starts before it has ended.</summary>
    private Task _storing = Task.CompletedTask;
    private volatile Status _status;

    private ClusterMonitor(EmbeddedBroker broker, string directory, ILogger log)
    {
        var settings = broker.Host.Options.Settings;
        _broker = broker;
        _log = log;
        _alarmFile = new(directory);
        _webhook = AlarmWebhook.Of(settings, _time);
        _storageFailures = new(_time, LogInterval);
        _deliveryFailures = new(_time, LogInterval);
        _status = new(_webhook?.Origins ?? [], Alarms: [], IsSender: false, DeliveredMs: null, Failure: null);
        _interval = BrokerConfigs.MonitorInterval.Of(settings);
        History = BrokerConfigs.MonitorHistoryBytes.Of(settings) is > 0 and var bytes ? new(directory, bytes, _interval) : null;
        _running = Task.Run(RunAsync);
    }

    /// <param name="Webhooks">The servers that get the alarms.</param>
    /// <param name="DeliveredMs">When this broker last delivered a notification, or null if it has not.</param>
    /// <param name="Failure">Why the last delivery failed, or null if it did not.</param>
    public sealed record Status(string[] Webhooks, List<Alarm> Alarms, bool IsSender, long? DeliveredMs, string? Failure);

    /// <summary>The stored history, or null if it is disabled.</summary>
    public HistoryFiles? History { get; }

    public Status Current => _status;

    /// <param name="directory">The folder for the history and the alarms.</param>
    /// <returns>Null on a node that is only a controller, because it serves no clients.</returns>
    public static ClusterMonitor? Start(EmbeddedBroker broker, string directory, ILoggerFactory logging) =>
        broker.Host.Options.IsOnlyController ? null : new(broker, directory, logging.CreateLogger<ClusterMonitor>());

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        await _storing.WaitAsync(DiskWait, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _webhook?.Dispose();
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(_interval, _time);
        try
        {
            await timer.WaitForNextTickAsync(_stopping.Token);
            await using var client = WebClients.ConnectMonitor(_broker);
            var history = new ClusterHistory();
            var reader = new ClusterReader(client, update => update(history), reason => Log.FiguresUnknown(_log, reason));
            var alarms = new AlarmTable(await ReadAlarmsAsync());
            do await StepAsync(reader, history, alarms);
            while (await timer.WaitForNextTickAsync(_stopping.Token));
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The broker is stopping.
        }
    }

    /// <summary>Retries for up to <see cref="FirstDiskWait"/>, because a backup tool or virus scanner may have the file open.</summary>
    private async Task<List<Alarm>> ReadAlarmsAsync()
    {
        var started = _time.GetTimestamp();
        List<Alarm>? stored = null;
        while (true)
        {
            await StoreAsync(Read, FirstDiskWait);
            if (stored is not null || _time.GetElapsedTime(started) >= FirstDiskWait) return stored ?? [];
            await Task.Delay(ReadRetryDelay, _time, _stopping.Token);
        }

        void Read()
        {
            try
            {
                stored = _alarmFile.Read();
            }
            catch (Exception e) when (!AlarmFile.IsInUse(e))
            {
                stored = []; // Waiting would only delay the alarms, including the one about this disk.
                throw;
            }
        }
    }

    private async Task StepAsync(ClusterReader reader, ClusterHistory history, AlarmTable alarms)
    {
        var failure = await reader.TryReadAsync(hasTopics: () => { }, _stopping.Token);
        _stopping.Token.ThrowIfCancellationRequested();
        try
        {
            var nowMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
            var problems = new ClusterProblems(history, ProblemRules.Of(_broker), nowMs);
            alarms.Observe(nowMs, failure is null ? problems.Find() : [Unreadable(failure)], problems.IsUndecided);
            var status = await AnnounceAsync(history, alarms, nowMs);
            _status = status;

            var sample = failure is null && History is not null ? HistorySample.Of(history, nowMs, History.MaxValues) : null;
            await StoreAsync(() => Store(sample, status.Alarms), DiskWait);
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested) // After an error of any type, alarms must still be raised.
        {
            Log.MonitorFailed(_log, e);
        }
    }

    private Problem Unreadable(string failure) =>
        new(ClusterProblems.UnreadableKind, $"{_broker.Id}", $"Broker {_broker.Id} cannot read the cluster state: {failure}");

    private async Task<Status> AnnounceAsync(ClusterHistory history, AlarmTable alarms, long nowMs)
    {
        // A broker that keeps failing to read the cluster does not know whether another one reports that.
        var isSender = alarms.Started.Exists(alarm => alarm.Problem.Kind is ClusterProblems.UnreadableKind)
            || (history.Health is { } health && !history.Brokers.Select(other => other.BrokerId.Value).Except(health.UnreachableBrokers)
                .Any(running => running < _broker.Id));
        var status = _status with { IsSender = isSender };
        var changes = alarms.TakeChanges(isSender).Take(AlarmWebhook.MaxChanges).ToList();
        if (changes.Count > 0 && _webhook is not null)
        {
            var notification = AlarmWebhook.NotificationOf(_broker.Host.Metadata.Current.ClusterId, _broker.Id, changes);
            var (isDelivered, failures) = await _webhook.PostAsync(notification, _stopping.Token);
            status = status with { Failure = failures.Length == 0 ? null : string.Join("; ", failures) };
            if (status.Failure is { } reason && _deliveryFailures.Occurred(out var count)) Log.AlarmsNotDelivered(_log, reason, count);
            if (!isDelivered) return status with { Alarms = alarms.Started };
            status = status with { DeliveredMs = nowMs };
        }
        foreach (var alarm in changes)
            if (alarm.State is AlarmState.Resolved) Log.AlarmResolved(_log, PrintableText.Of(alarm.Problem.Id));
            else Log.AlarmFiring(_log, PrintableText.Of(alarm.Problem.Id), PrintableText.Of(alarm.Problem.Text));
        alarms.Delivered(changes);
        return status with { Alarms = alarms.Started };
    }

    /// <param name="sample">The sample to append, or null.</param>
    private void Store(HistorySample? sample, List<Alarm> alarms)
    {
        // A webhook that is added later gets the alarms that were only logged.
        _alarmFile.Write(_webhook is null ? alarms.ConvertAll(alarm => alarm with { IsAnnounced = false }) : alarms);
        if (sample is null) return;
        if (_broker.Host.HasFullDisk) throw new IOException("A disk is full, and the remaining space is reserved for partition logs.");
        if (!History!.TryAppend(sample))
            throw new IOException($"Today's file has reached its share of {BrokerConfigs.MonitorHistoryBytes}.");
    }

    /// <summary>Runs work on the files on a thread of its own, because the threads of the pool serve clients.</summary>
    private async Task StoreAsync(Action work, TimeSpan wait)
    {
        if (!_storing.IsCompleted)
        {
            Report("The disk has not completed an earlier write.");
            return;
        }
        _storing = Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await _storing.WaitAsync(wait, _time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        void Run()
        {
            try
            {
                work();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
            {
                Report(e.Message);
            }
            catch (Exception e) // Nothing awaits this task's result, so a bug would go unnoticed.
            {
                Log.MonitorFailed(_log, e);
            }
        }

        void Report(string reason)
        {
            if (_storageFailures.Occurred(out var count)) Log.MonitorNotStored(_log, reason, count);
        }
    }
}
