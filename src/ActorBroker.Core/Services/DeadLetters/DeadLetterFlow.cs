using ActorBroker.Protocol;

namespace ActorBroker.Core.DeadLetters;

/// <summary>Why a target has not stored a dead letter.</summary>
/// <param name="AffectsAll">True if the target accepts no letters at the moment. False if other letters may succeed.</param>
internal sealed record DeadLetterFailure(string Cause, bool AffectsAll = false);

/// <summary>What the owner of an original must do after an attempt.</summary>
internal enum DeadLetterOutcome
{
    /// <summary>The target has the letter. The owner finishes the original.</summary>
    Stored,

    /// <summary>The owner keeps the original, and hands it over again later.</summary>
    Kept,

    /// <summary>The letter is lost, as RabbitMQ's at-most-once strategy allows. The owner finishes the original.</summary>
    Dropped,
}

/// <summary>
/// The broker's dead-lettering policy: an original record is kept until its dead letter is stored. This class decides what happens after
/// each attempt, how many dead letters are in flight, and when failures are retried. It has no clock.
/// </summary>
/// <remarks>A failed letter is forgotten, because its owner has the original. So the memory is limited however many originals wait, and a
/// letter that always fails does not delay the others. Invariant: after <see cref="DeadLetterOutcome.Kept"/>, <see cref="RetryAt"/> is set
/// until <see cref="TryRetry"/> returns true, except during a pass.</remarks>
/// <param name="isAtMostOnce">True if a letter that its target rejects is dropped.</param>
internal sealed class DeadLetterFlow(bool isAtMostOnce)
{
    public const int MaxSentBytes = 1 << 20;

    /// <summary>Each retry reads the originals again, so a large backlog of failing letters is retried less often.</summary>
    private const double RetriedBytesPerSecond = 1 << 20;

    public static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(250);
    public static readonly TimeSpan LongestBackoff = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan LongestRetryDelay = TimeSpan.FromMinutes(1);

    /// <summary>A letter without an answer is reported after this time. A failover takes less.</summary>
    public static readonly TimeSpan SlowAnswer = TimeSpan.FromSeconds(10);

    /// <summary>The letters that the target has not answered.</summary>
    private readonly Dictionary<Offset, (int Bytes, TimeSpan SentAt)> _sent = [];
    private long _sentBytes;

    /// <summary>The time of the first failure since the last retry, or the end of its pass. Null if there was none.</summary>
    private TimeSpan? _failedAt;

    /// <summary>The bytes of the letters that have failed since the last retry.</summary>
    private long _failedBytes;

    /// <summary>The retries since the target last stored a letter.</summary>
    private int _retries;

    /// <summary>True from a failure that affects all letters until the next retry.</summary>
    private bool _isPaused;

    /// <summary>True from <see cref="BeginPass"/> to <see cref="EndPass"/>.</summary>
    private bool _isInPass;

    /// <summary>The number of letters that the target has not answered.</summary>
    public int Unanswered => _sent.Count;

    public bool HasRoom => !_isPaused && _sentBytes < MaxSentBytes;

    /// <summary>When the kept originals are due again, or null if none has failed since the last retry or a pass is running.</summary>
    public TimeSpan? RetryAt => _isInPass && !_isPaused ? null : _failedAt + RetryDelay;

    private TimeSpan RetryDelay
    {
        get
        {
            var backoff = Math.Min(FirstBackoff.TotalSeconds * Math.Pow(2, _retries), LongestBackoff.TotalSeconds);
            return TimeSpan.FromSeconds(Math.Clamp(_failedBytes / RetriedBytesPerSecond, backoff, LongestRetryDelay.TotalSeconds));
        }
    }

    /// <summary>The owner begins or continues to hand over all originals that are due. The retry delay starts only at the end of this
    /// pass, however long it takes. A delay that is already running continues, so that new letters can't postpone a retry.</summary>
    public void BeginPass() => _isInPass |= _failedAt is null;

    public void EndPass(TimeSpan now)
    {
        if (_isInPass && _failedAt is not null) _failedAt = now;
        _isInPass = false;
    }

    public void Sent(Offset offset, int bytes, TimeSpan now)
    {
        var isNew = _sent.TryAdd(offset, (bytes, now));
        Invariant.Holds(isNew);
        _sentBytes += bytes;
    }

    /// <param name="failure">Null if the target has stored the letter.</param>
    public DeadLetterOutcome Answered(Offset offset, DeadLetterFailure? failure, TimeSpan now)
    {
        var wasSent = _sent.Remove(offset, out var deadLetter);
        Invariant.Holds(wasSent);
        _sentBytes -= deadLetter.Bytes;
        if (failure is null)
        {
            _retries = 0;
            return DeadLetterOutcome.Stored;
        }

        if (isAtMostOnce) return DeadLetterOutcome.Dropped;
        _failedBytes += deadLetter.Bytes;
        _failedAt ??= now;
        _isPaused |= failure.AffectsAll;
        return DeadLetterOutcome.Kept;
    }

    /// <summary>Accepts no letters until the next retry.</summary>
    public void Pause(TimeSpan now)
    {
        _failedAt ??= now;
        _isPaused = true;
    }

    /// <returns>True if the owner must hand over its kept originals again.</returns>
    public bool TryRetry(TimeSpan now)
    {
        if (RetryAt is not { } due || due > now) return false;
        _failedAt = null;
        _failedBytes = 0;
        _isPaused = false;
        _retries++;
        return true;
    }

    /// <summary>True if the target has not answered a letter within <see cref="SlowAnswer"/>.</summary>
    public bool IsSlow(TimeSpan now) => _sent.Values.Any(deadLetter => now - deadLetter.SentAt >= SlowAnswer);
}
