using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Monitoring;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Shows the history and the alarms of the broker's <see cref="ClusterMonitor"/>. The monitor sees everything, so this class
/// checks what the user may see.</summary>
/// <param name="monitor">The monitor, or null if the broker runs none.</param>
internal sealed class MonitorPages(KafkaClient client, ClusterObserver observer, WebUsers.Identity identity, ClusterMonitor? monitor = null)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(20);

    /// <summary>One chart is read at a time, because a week of files can be large.</summary>
    private static readonly SemaphoreSlim Reading = new(1, 1);

    public bool HasHistory => monitor?.History is not null;

    /// <exception cref="KafkaException">The user may not describe the cluster.</exception>
    public async ValueTask<PageRows.Page<ClusterMonitor.Status>> AlarmsAsync(CancellationToken cancellation)
    {
        if (monitor is null) return new(null, null, "Alerts are not enabled on this broker.");
        await RequireClusterAsync(cancellation);
        var status = monitor.Current;
        return new(status with { Alarms = [.. status.Alarms.Take(RowQuery.MaxRows)] }, null);
    }

    /// <summary>Reads the charts of a topic, of a consumer, or of the cluster if both are null.</summary>
    /// <exception cref="KafkaException">The user can't see the subject.</exception>
    /// <exception cref="BadHttpRequestException">The history is disabled.</exception>
    public async Task<Dictionary<string, HistoryChart>> HistoryAsync(
        string? topic, string? consumer, double hours, CancellationToken cancellation)
    {
        if (monitor?.History is not { } files)
            throw new BadHttpRequestException("History is disabled (monitor.history.bytes).", StatusCodes.Status404NotFound);
        if (!(hours > 0 && hours <= HistoryFiles.Length.TotalHours))
            throw new UsageException($"The number of hours must be greater than 0 and at most {HistoryFiles.Length.TotalHours}.");
        var series = await SeriesAsync(topic, consumer, cancellation);

        var nowMs = client.Options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (!await Reading.WaitAsync(ReadTimeout, cancellation)) throw new TimeoutException("The disk that stores the history is busy.");
        // The thread holds the semaphore until the read completes, even if the browser has disconnected.
        var reading = Task.Factory.StartNew(ReadCharts, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return await reading.WaitAsync(ReadTimeout, cancellation);

        Dictionary<string, HistoryChart> ReadCharts()
        {
            try
            {
                return series.ToDictionary(each => each.Key, each => files.Read(each.Value, nowMs, TimeSpan.FromHours(hours)));
            }
            finally
            {
                Reading.Release();
            }
        }
    }

    private async Task<Dictionary<string, SeriesName>> SeriesAsync(string? topic, string? consumer, CancellationToken cancellation)
    {
        if (topic is null && consumer is null)
        {
            await RequireClusterAsync(cancellation);
            return new() { ["rate"] = SeriesName.ClusterRate, ["lagSeconds"] = SeriesName.ClusterLagSeconds };
        }
        await observer.LoadAsync(cancellation);
        if (topic is not null)
            return observer.Read(history => history.Topics.GetValueOrDefault(topic)) is { } found
                ? new() { ["rate"] = SeriesName.RateOf(found) }
                : throw new KafkaException(
                    ErrorCode.UnknownTopicOrPartition, $"Topic '{topic}' does not exist, or you are not authorized to describe it.");
        return observer.Read(history => history.Consumers.GetValueOrDefault(consumer!)) is { } known
            ? new() { ["lag"] = SeriesName.LagOf(known), ["lagSeconds"] = SeriesName.LagSecondsOf(known) }
            : throw new KafkaException(ErrorCode.GroupIdNotFound,
                $"Consumer '{consumer}' does not exist, or you are not authorized to describe it.");
    }

    /// <summary>Listing reassignments needs the permission to describe the cluster, as the metrics do.</summary>
    private async Task RequireClusterAsync(CancellationToken cancellation)
    {
        if (identity.User is not null) await new ClusterAdmin(client).MovingAsync(cancellation);
    }
}
