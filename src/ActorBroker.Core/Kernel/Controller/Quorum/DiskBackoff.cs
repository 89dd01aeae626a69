namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Decides when a voter uses its disk again after a failed operation, and when it logs the failure. All times are since one fixed
/// start.</summary>
/// <remarks>Each attempt reads the whole journal, so the pauses grow. They stay short enough that a voter is back soon after the disk
/// has room again.</remarks>
internal sealed class DiskBackoff
{
    public static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(500);
    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(5);

    private TimeSpan _pause;
    private TimeSpan _until;
    private TimeSpan? _logged;

    /// <summary>True if the last disk operation failed.</summary>
    public bool HasFailed => _pause > TimeSpan.Zero;

    public bool IsPausing(TimeSpan now) => HasFailed && now < _until;

    /// <summary>Notes a failed operation.</summary>
    /// <returns>True if the caller should log the failure.</returns>
    public bool Failed(TimeSpan now)
    {
        _pause = HasFailed ? TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks, LongestPause.Ticks)) : FirstPause;
        _until = now + _pause;
        if (now - _logged < LogInterval) return false;
        _logged = now;
        return true;
    }

    /// <summary>Notes a successful write.</summary>
    /// <returns>True if the operation before failed, so the caller should log the recovery.</returns>
    public bool Succeeded()
    {
        var hadFailed = HasFailed;
        _pause = TimeSpan.Zero;
        _logged = null;
        return hadFailed;
    }
}
