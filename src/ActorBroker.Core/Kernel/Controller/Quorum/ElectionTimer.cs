using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Decides when a candidate abandons a campaign and starts the next one. All times are since one fixed start.</summary>
/// <remarks>A voter flushes its vote before it responds, and each campaign needs a new vote. With a fixed timeout that is shorter than
/// those flushes, no campaign would ever finish. So the timeout backs off exponentially.</remarks>
/// <param name="initial">The value of <c>controller.quorum.election.timeout.ms</c>.</param>
internal sealed class ElectionTimer(BrokerId self, TimeSpan initial)
{
    public const int MaxFactor = 16;

    /// <summary>Brokers pause for one of this many different times after a lost election.</summary>
    private const int PauseSteps = 5;

    /// <summary>The timeout as a multiple of the initial one: a power of two, up to <see cref="MaxFactor"/>.</summary>
    private int _factor = 1;

    /// <summary>When the campaign started, reached its current stage, or was lost.</summary>
    private TimeSpan _since;

    /// <summary>True after the first lost election.</summary>
    private bool _hasLost;

    public TimeSpan Timeout => initial * _factor;

    /// <summary>Restarts the timer, because a campaign has started or has reached its next stage.</summary>
    public void Restart(TimeSpan now) => _since = now;

    /// <summary>Returns whether the next campaign must start now, and if so adjusts its timeout.</summary>
    /// <param name="awaitsResponse">True if a voter has not responded yet. Otherwise more time would not have helped.</param>
    public bool TryExpire(TimeSpan now, bool awaitsResponse)
    {
        if (now - _since <= Timeout) return false;
        if (awaitsResponse) BackOff();
        else _factor = 1;
        return true;
    }

    /// <summary>Records a lost election. The first one only reveals the epoch of the previous controller. A later one means that a rival
    /// is campaigning, so each broker pauses for a different time, which grows until the rival can finish.</summary>
    /// <returns>The pause before the next campaign.</returns>
    public TimeSpan Lost(TimeSpan now)
    {
        _since = now;
        if (!_hasLost)
        {
            _hasLost = true;
            return TimeSpan.Zero;
        }
        var pause = Timeout / 2 * (1 + (self.Value % PauseSteps / (double)PauseSteps));
        BackOff();
        return pause;
    }

    private void BackOff() => _factor = Math.Min(2 * _factor, MaxFactor);
}
