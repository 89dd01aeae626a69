using System.Text.RegularExpressions;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Backups;

/// <summary>The part of a run with <see cref="Features.Backups"/> that precedes the restore. It operates the backup, injects the faults of
/// its directory, and saves and checks each recovery point as it appears.</summary>
internal sealed partial class BackupWorkload(
    SimulatedWorld world, BackupDisk disk, Recorder recorder, AmqpHistory amqp, Func<MetadataImage> newestMetadata)
{
    private const string Name = "continuous";
    private const long IntervalMs = 3000;
    private const long RetentionMs = 12_000;

    private readonly Random _random = Features.RandomOf(world.Seed, nameof(Features.Backups));

    /// <summary>The oldest point in the directory at the last <see cref="Step"/>.</summary>
    private PointName _oldest;

    public BackupDisk Disk => disk;

    /// <summary>A copy of <see cref="Disk"/> from the middle of the faults, or null until that has a point.</summary>
    public BackupDisk? Snapshot { get; private set; }

    /// <summary>All points so far, in the order in which they appeared.</summary>
    public List<SavedPoint> Points { get; } = [];

    /// <summary>Creates the backup, and keeps changing it. Each change restarts the coordinator, which then runs a cleanup.</summary>
    public async Task OperateAsync(ClusterClient client)
    {
        await client.WaitUntilAsync(() => recorder.HasBegun);
        var create = new AlterBackupRequest(BackupOperation.Create, Name)
        {
            Url = BackupDisk.Url,
            IntervalMs = IntervalMs,
            RetentionMs = RetentionMs,
        };
        await client.RetryAsync(() => AlterAsync(client, create));
        for (var change = 1; !recorder.IsEnding; change++)
        {
            await client.PauseAsync(15);
            // The throttle splits uploads into several segments.
            var update = new AlterBackupRequest(BackupOperation.Update, Name)
            {
                RetentionMs = RetentionMs + change,
                BytesPerSecond = _random.Next(4) == 0 ? 16_384 : 0,
            };
            await Requests.TryAsync(() => AlterAsync(client, update));
        }
    }

    /// <summary>Schedules the faults of the directory, which end together with those of the brokers.</summary>
    public void ScheduleFaults()
    {
        var at = _random.NextDouble() * 20;
        while (at < FaultPlan.LastFaultSeconds)
        {
            var end = Math.Min(at + 0.5 + (_random.NextDouble() * 5), FaultPlan.LastFaultSeconds);
            world.Schedule(TimeSpan.FromSeconds(at), () => Disk.InjectFault(_random));
            world.Schedule(TimeSpan.FromSeconds(end), Disk.Repair);
            at = end + 1 + (_random.NextDouble() * 20);
        }
        world.Schedule(TimeSpan.FromSeconds(FaultPlan.LastFaultSeconds * (0.3 + (0.7 * _random.NextDouble()))), TakeSnapshot);
    }

    /// <summary>Saves and checks the new points. After a cleanup, it also checks that the others still have their segments.</summary>
    public void Step()
    {
        var names = Disk.Points();
        if (names.Count == 0) return;
        var isCleaned = names[0] != _oldest;
        _oldest = names[0];
        try
        {
            foreach (var name in names)
            {
                if (!Points.Exists(point => point.Name == name)) Save(new(Disk, name));
                else if (isCleaned) _ = new SavedPoint(Disk, name);
            }
        }
        catch (InvalidDataException e)
        {
            recorder.Violations.Add($"a recovery point is unreadable: {e.Message}");
        }
    }

    /// <summary>Faults can delay an upload beyond the table's short <c>delete.retention.ms</c>. The points must still be correct.</summary>
    public bool IsExpected(string error) => recorder.HasLostAny
        || error.Contains("took longer than its delete.retention.ms", StringComparison.Ordinal) || ReportsDeletedRecords(error);

    /// <summary>True if the entry reports records that the run's clients have deleted before a round could read them.</summary>
    private bool ReportsDeletedRecords(string error) => DeletedRecords().Match(error) is { Success: true } match
        && long.TryParse(match.Groups["last"].ValueSpan, out var last) && int.TryParse(match.Groups["index"].ValueSpan, out var index)
        && last < recorder.DeletedBefore(new(match.Groups["topic"].Value, index)).Value;

    [GeneratedRegex(@"Offsets \d+ to (?<last>\d+) of partition '(?<topic>.+)-(?<index>\d+)' were deleted before")]
    private static partial Regex DeletedRecords();

    private void Save(SavedPoint point)
    {
        world.Trace?.Invoke($"### {point.Name} has appeared");
        Points.Add(point);
        // Only a topic that was deleted during the upload may be incomplete.
        foreach (var topic in point.IncompleteTopics.Where(topic => newestMetadata().Topic(topic.Id) is not null))
            recorder.Violations.Add($"{point.Name} lacks a partition of {topic.Name}");
        if (!recorder.HasLostAny && new PointCheck(point).Inconsistency(amqp) is { } problem)
            recorder.Violations.Add($"in {point.Name}, {problem}");
    }

    private void TakeSnapshot()
    {
        if (Disk.Points().Count > 0) Snapshot = Disk.Copy();
        else world.Schedule(TimeSpan.FromSeconds(1), TakeSnapshot);
    }

    private async Task<bool> AlterAsync(ClusterClient client, AlterBackupRequest request)
    {
        var response = await client.AskAnyAsync(request, 0);
        client.Say($"operator: {response.ErrorCode} for {request.Operation} of the backup: {response.ErrorMessage}");
        if (response.ErrorCode is ErrorCode.UnknownServerError)
            recorder.Violations.Add($"{request.Operation} of the backup failed with an unknown error: {response.ErrorMessage}");
        return response.ErrorCode is ErrorCode.None;
    }
}
