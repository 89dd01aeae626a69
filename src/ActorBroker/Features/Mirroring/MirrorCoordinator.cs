using ActorBroker.Copying;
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

    private readonly MirrorEnvironment _environment;
    private readonly MirroredOffsets _offsets;
    private readonly PositionStore _positions;
    private readonly BackgroundRuns<RunKey> _runs;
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
        _runs = new(environment.Time, RunAsync, Report);
        Receive<MetadataImage>(Update);
        Receive<StoreOffsets>(store => _offsets.StoreAsync(store).PipeTo(
            Sender, success: error => new OffsetsStored(error), failure: _ => new OffsetsStored(ErrorCode.UnknownServerError)));
    }

    protected override void PreStart() => Update(_environment.Image);

    protected override void PostStop() => _runs.StopAllBut([]);

    private void Update(MetadataImage image)
    {
        var before = _image;
        if (image.Version < before.Version) return;
        _image = image;
        if (ReferenceEquals(image.Mirrors.ByName, before.Mirrors.ByName) && ReferenceEquals(image.Mirrors.Topics, before.Mirrors.Topics)
            && ReferenceEquals(image.Brokers, before.Brokers))
            return;
        var coordinates = image.ServingBrokers.FirstOrDefault()?.Id == _environment.Parts.Options.Id;
        List<RunKey> wanted =
        [
            .. from mirror in image.Mirrors.ByName.Values
               where coordinates && mirror.IsActive
               select new RunKey(mirror, mirror.IsRestore ? 0 : image.Mirrors.CountTopics(mirror.Name, MirrorPhase.Draining)),
        ];
        foreach (var (mirror, _) in _runs.StopAllBut(wanted))
            if (!wanted.Exists(key => key.Mirror.Name == mirror.Name)) _environment.Progress.RemoveSync(mirror.Name);
        foreach (var key in wanted.Where(key => !_runs.IsRunning(key))) _runs.Start(key);
    }

    private async Task RunAsync(RunKey key, CancellationToken stopped)
    {
        using MirrorRounds rounds = key.Mirror.IsRestore
            ? new RestoreSync(key.Mirror, _environment, _offsets, _positions, stopped)
            : new MirrorSync(key.Mirror, _environment, _offsets, _positions, stopped);
        await rounds.RunAsync().ConfigureAwait(false);
    }

    private void Report(RunKey key, Exception failure)
    {
        Log.SyncFailed(_environment.Log, failure, key.Mirror.Name);
        _environment.Progress.SetSync(key.Mirror.Name, new(-1, [$"Unexpected error: {failure.Message}"], [], null));
    }
}
