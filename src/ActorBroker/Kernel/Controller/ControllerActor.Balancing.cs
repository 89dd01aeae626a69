using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;

namespace ActorBroker.Controller;

/// <summary>Collects what a balance needs besides the metadata: the sizes of the partitions, and which brokers are dead.</summary>
internal sealed partial class ControllerActor
{
    private readonly Dictionary<(TopicId Topic, int Partition), long> _sizes = [];

    /// <summary>The version at which each fenced broker was fenced, and when this controller first saw the broker fenced.</summary>
    private Dictionary<BrokerId, (long Version, TimeSpan Since)> _fenced = [];

    private sealed record CheckBalance;

    private void StartBalancing()
    {
        if (_policy.Balance is { } balance) Timers.StartPeriodicTimer(new CheckBalance(), new CheckBalance(), balance.Interval);
    }

    private void Balance(CheckBalance check)
    {
        var image = _state.Image;
        _fenced = image.Brokers.Values.Where(b => b.IsFenced).ToDictionary(
            b => b.Id,
            b => _fenced.TryGetValue(b.Id, out var known) && known.Version == _changedAt[b.Id] ? known : (_changedAt[b.Id], Now));
        foreach (var deleted in _sizes.Keys.Where(key => image.Topic(key.Topic) is null).ToList()) _sizes.Remove(deleted);
        if (_ownCommands.Any(command => command is ControllerCommand.Balance)) return; // The last balance still waits for slow voters.
        Handle(new ControllerCommand.Balance(
            [.. _fenced.Where(f => Now - f.Value.Since >= _policy.Balance!.DeadAfter).Select(f => f.Key)], _sizes.ToImmutableDictionary()));
    }

    /// <summary>Stores reported sizes and logs the moves of a balance, after a command has been executed.</summary>
    private void NoteForBalance(ControllerCommand command, ControllerResponse answer)
    {
        if (command is ControllerCommand.ReportSizes report && _policy.Balance is not null)
            foreach (var (topic, partition, bytes) in report.Partitions) _sizes[(topic, partition)] = bytes;
        if (answer is not ControllerCommand.Balance.Answer { Moves: { IsEmpty: false } moves }) return;
        var copiedBytes = moves.Sum(move => move.CopiedBytes);
        Log.Balances(_log, moves.Length, copiedBytes);
    }
}
