using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Upgrades;

/// <summary><c>/user/broker/position-migration</c>: runs the <see cref="PositionMover"/> in rounds until the metadata marks no
/// <see cref="OldPosition"/>. Marks come only from the conversion, which precedes a broker's first image.</summary>
internal sealed class PositionMigration : ReceiveActor, IWithTimers
{
    /// <summary>Limits the requests in flight, and the size of the command that removes their marks.</summary>
    private const int MaxAtOnce = 200;

    private const int RoundsPerWarning = 300;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ControllerTimeout = TimeSpan.FromSeconds(10);

    private readonly BrokerParts _parts;
    private readonly IController _controller;
    private readonly PositionMover _mover;
    private readonly ILogger _log;

    /// <summary>The positions that were marked at the start of the last round.</summary>
    private List<OldPosition> _marked = [];

    private int _rounds;

    private sealed record NextRound;

    /// <param name="Problem">Why a position was not moved, or null if this broker has moved all that it could.</param>
    private sealed record RoundEnded(string? Problem);

    public static Props Props(BrokerParts parts, IController controller, PositionMover mover) =>
        Akka.Actor.Props.Create(() => new PositionMigration(parts, controller, mover));

    public PositionMigration(BrokerParts parts, IController controller, PositionMover mover)
    {
        _parts = parts;
        _controller = controller;
        _mover = mover;
        _log = parts.LogOf<PositionMigration>();
        Receive<MetadataImage>(first =>
        {
            _marked = [.. OldPosition.MarkedIn(first)];
            if (_marked.Count == 0) return;
            Log.Started(_log, _marked.Count);
            Self.Tell(new NextRound());
        });
        Receive<NextRound>(_ => StartRound());
        Receive<RoundEnded>(ended =>
        {
            if (++_rounds % RoundsPerWarning == 0) Log.Waiting(_log, _marked.Count, ended.Problem ?? "other brokers have not finished");
            Timers.StartSingleTimer(new NextRound(), new NextRound(), Pause);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => _parts.FirstImage.Task.PipeTo(Self);

    private void StartRound()
    {
        var image = _parts.Metadata.Current;
        // Until the broker has published its first image, every owner would look deleted.
        if (image.ClusterId.Length == 0)
        {
            Self.Tell(new RoundEnded(Problem: null));
            return;
        }

        _marked = _marked.FindAll(position => position.IsMarkedIn(image));
        if (_marked.Count == 0) Log.Finished(_log);
        else MoveAsync(_marked).PipeTo(Self, failure: static error => new RoundEnded(error.Message));
    }

    private async Task<RoundEnded> MoveAsync(List<OldPosition> positions)
    {
        string? problem = null;
        foreach (var some in positions.Chunk(MaxAtOnce))
        {
            var results = some.Zip(await Task.WhenAll(some.Select(_mover.MoveAsync)).ConfigureAwait(false)).ToList();
            foreach (var (position, error) in results)
                if (error is not (ErrorCode.None or ErrorCode.NotCoordinator)) problem = $"group '{position.Group}' failed with {error}";

            var unmark = new ControllerCommand.ChangeConfigs(
                [.. results.Where(result => result.Second is ErrorCode.None).Select(result => result.First.Unmark())]);
            if (unmark.Resources.IsEmpty) continue;
            var answer = await _controller.AskAsync<ControllerCommand.ChangeConfigs.Answer>(unmark, ControllerTimeout)
                .ConfigureAwait(false);
            problem = answer.Resources.FirstOrDefault(each => !each.Result.IsOk)?.Result.Message ?? problem;
        }
        return new(problem);
    }
}
