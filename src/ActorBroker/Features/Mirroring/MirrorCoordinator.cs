using ActorBroker.Core.Metadata;
using ActorBroker.Mirroring.Restoring;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using static ActorBroker.Mirroring.MirrorMessages;

namespace ActorBroker.Mirroring;

/// <summary><c>/user/broker/mirrors</c>: on the serving broker with the lowest ID, runs the <see cref="MirrorRounds"/> of each active
/// mirror. On every broker, it stores the offsets that those send for the groups there. It must subscribe to the metadata.</summary>
internal sealed class MirrorCoordinator : ReceiveActor
{
    public const string Name = "mirrors";

    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);

    private readonly MirrorEnvironment _environment;
    private readonly MirroredOffsets _offsets;
    private readonly PositionStore _positions;
    private readonly Dictionary<string, (RunKey Key, CancellationTokenSource Stop)> _runs = [];
    private MetadataImage _image = MetadataImage.Empty;

    /// <summary>A run is replaced when this changes, so that a promotion begins at once.</summary>
    private readonly record struct RunKey(MirrorImage Mirror, int DrainingTopics);

    public static Props Props(MirrorEnvironment environment, MirroredOffsets offsets, PositionStore positions) =>
        Akka.Actor.Props.Create(() => new MirrorCoordinator(environment, offsets, positions));

    public MirrorCoordinator(MirrorEnvironment environment, MirroredOffsets offsets, PositionStore positions)
    {
        _environment = environment;
        _offsets = offsets;
        _positions = positions;
        Receive<MetadataImage>(Update);
        Receive<StoreOffsets>(store => _offsets.StoreAsync(store).PipeTo(
            Sender, success: error => new OffsetsStored(error), failure: _ => new OffsetsStored(ErrorCode.UnknownServerError)));
    }

    protected override void PreStart() => Update(_environment.Image);

    protected override void PostStop()
    {
        foreach (var name in _runs.Keys.ToList()) Stop(name);
    }

    private void Update(MetadataImage image)
    {
        var before = _image;
        if (image.Version < before.Version) return;
        _image = image;
        if (ReferenceEquals(image.Mirrors.ByName, before.Mirrors.ByName) && ReferenceEquals(image.Mirrors.Topics, before.Mirrors.Topics)
            && ReferenceEquals(image.Brokers, before.Brokers))
            return;
        var coordinates = image.ServingBrokers.FirstOrDefault()?.Id == _environment.Parts.Options.Id;
        var wanted = image.Mirrors.ByName.Values.Where(mirror => coordinates && mirror.IsActive).ToDictionary(
            mirror => mirror.Name,
            mirror => new RunKey(mirror, mirror.IsRestore ? 0 : image.Mirrors.CountTopics(mirror.Name, MirrorPhase.Draining)));
        foreach (var name in _runs.Keys.Where(name => wanted.GetValueOrDefault(name) != _runs[name].Key).ToList())
        {
            Stop(name);
            if (!wanted.ContainsKey(name)) _environment.Progress.RemoveSync(name);
        }
        foreach (var (name, key) in wanted.Where(each => !_runs.ContainsKey(each.Key)))
        {
            var stop = new CancellationTokenSource();
            _runs.Add(name, (key, stop));
            _ = RunAsync(key.Mirror, stop.Token); // It logs its own failures.
        }
    }

    private void Stop(string name)
    {
        _runs.Remove(name, out var run);
        run.Stop.Cancel();
        run.Stop.Dispose();
    }

    /// <summary>An unexpected exception shows in the mirror's status, and doesn't stop the broker.</summary>
    private async Task RunAsync(MirrorImage mirror, CancellationToken stopped)
    {
        while (!stopped.IsCancellationRequested)
        {
            try
            {
                using MirrorRounds rounds = mirror.IsRestore
                    ? new RestoreSync(mirror, _environment, _offsets, _positions, stopped)
                    : new MirrorSync(mirror, _environment, _offsets, _positions, stopped);
                await rounds.RunAsync().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // Cancellation interrupts a run with exceptions of many types, and any successor starts over.
                if (stopped.IsCancellationRequested) return;
                Log.SyncFailed(_environment.Log, e, mirror.Name);
                _environment.Progress.SetSync(mirror.Name, new(-1, [$"Unexpected error: {e.Message}"], [], null));
            }
            await Task.Delay(RestartDelay, _environment.Time, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
