using System.Diagnostics;

namespace ActorBroker.Tests.Benchmarks.Groups;

/// <summary>Which members have how many partitions, to measure a rebalance. For all threads.</summary>
internal sealed class Progress(int partitions)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Member, (int Generation, int Owned)> _members = [];
    private TaskCompletionSource _isDone = new();
    private int _expected;
    private int _owned;
    private long _changedAt;
    private double _idleSeconds;

    /// <summary>For how long a partition had no member, on average, since the last call of <see cref="Expect"/>.</summary>
    public double IdleSeconds => _idleSeconds / partitions;

    /// <returns>Ends when that many members are in the same generation and have equal shares of the partitions.</returns>
    public Task Expect(int members)
    {
        lock (_lock)
        {
            _expected = members;
            _isDone = new();
            _idleSeconds = 0;
            _changedAt = Stopwatch.GetTimestamp();
            return _isDone.Task;
        }
    }

    /// <param name="generation">0: the member has left its generation.</param>
    public void Changed(Member member, int generation, int owned)
    {
        lock (_lock)
        {
            var now = Stopwatch.GetTimestamp();
            _idleSeconds += (partitions - _owned) * Stopwatch.GetElapsedTime(_changedAt, now).TotalSeconds;
            _changedAt = now;
            _owned += owned - _members.GetValueOrDefault(member).Owned;
            _members[member] = (generation, owned);
            if (_owned != partitions || _members.Count != _expected) return;
            var share = partitions / _expected;
            if (_members.Values.All(each => each.Generation == generation && each.Owned >= share && each.Owned <= share + 1))
                _isDone.TrySetResult();
        }
    }
}
