using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using Akka.Actor;

namespace ActorBroker.Backups;

/// <summary><c>/user/broker/backups</c>: on the serving broker with the lowest ID, runs a <see cref="BackupRun"/> for each backup. The
/// actor must subscribe to the metadata.</summary>
internal sealed class BackupCoordinator : ReceiveActor
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);

    private readonly BackupEnvironment _environment;
    private readonly Dictionary<string, (BackupImage Backup, CancellationTokenSource Stop)> _runs = [];
    private MetadataImage _image = MetadataImage.Empty;

    public static Props Props(BackupEnvironment environment) => Akka.Actor.Props.Create(() => new BackupCoordinator(environment));

    public BackupCoordinator(BackupEnvironment environment)
    {
        _environment = environment;
        Receive<MetadataImage>(Update);
    }

    protected override void PreStart() => Update(_environment.Image);

    protected override void PostStop()
    {
        foreach (var name in _runs.Keys.ToList()) Stop(name);
        _environment.Stores.Dispose();
    }

    private void Update(MetadataImage image)
    {
        var before = _image;
        if (image.Version < before.Version) return;
        _image = image;
        if (ReferenceEquals(image.Backups, before.Backups) && ReferenceEquals(image.Brokers, before.Brokers)) return;
        var wanted = BackupRules.CoordinatorOf(image) == _environment.Parts.Options.Id ? image.Backups : image.Backups.Clear();
        foreach (var name in _runs.Keys.Where(name => wanted.GetValueOrDefault(name) != _runs[name].Backup).ToList()) Stop(name);
        foreach (var backup in wanted.Values.Where(backup => !_runs.ContainsKey(backup.Name)))
        {
            var stop = new CancellationTokenSource();
            _runs.Add(backup.Name, (backup, stop));
            _environment.Status.Add(backup);
            _ = RunAsync(backup, stop.Token); // It logs its own failures.
        }
    }

    private void Stop(string name)
    {
        _runs.Remove(name, out var run);
        run.Stop.Cancel();
        run.Stop.Dispose();
        _environment.Status.Remove(run.Backup);
    }

    /// <summary>An unexpected exception shows in the backup's status, and doesn't stop the broker.</summary>
    private async Task RunAsync(BackupImage backup, CancellationToken stopped)
    {
        while (!stopped.IsCancellationRequested)
        {
            try
            {
                await new BackupRun(backup, _environment, stopped).RunAsync().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // Cancellation interrupts a run with exceptions of many types, and any successor starts over.
                if (stopped.IsCancellationRequested) return;
                Log.RunFailed(_environment.Log, e, backup.Name);
                _environment.Status.Update(backup, status => status with { Problem = $"Unexpected error: {e.Message}" });
            }
            await Task.Delay(RestartDelay, _environment.Time, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
