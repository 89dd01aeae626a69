using ActorBroker.Core.Quotas;

namespace ActorBroker.Tests.Unit.Core.Quotas;

public sealed class MemoryPoolTests
{
    private readonly MemoryPool _pool = new(MemoryUse.Requests, 6000, null);

    [Theory]
    [InlineData("/2001:db8:0:1::1", "/2001:db8:0:1:ffff::2", true)]
    [InlineData("/2001:db8:0:1::1", "/2001:db8:0:2::1", false)]
    [InlineData("/10.0.0.1", "/10.0.0.2", false)]
    public void Unauthenticated_connections_from_one_IPv6_network_have_one_share(string first, string second, bool isShared)
    {
        var budget = new MemoryBudget(static _ => 6000);
        using var earlier = new ClientMemory(budget, first, 2000);
        using var later = new ClientMemory(budget, second, 1000);
        Assert.True(earlier.TryStart());
        Assert.Equal(!isShared, later.TryStart());
    }

    [Fact]
    public void A_holder_gets_a_third_and_a_user_half()
    {
        var first = _pool.Open("alice");
        Assert.False(first.TryReserve(first.MaxBytes + 1));
        Assert.True(first.TryReserve(2000));
        while (_pool.Open("alice").TryReserve(10)) Assert.InRange(_pool.UsedBytes, 0, 3000);
        Assert.True(_pool.Open("bob").TryReserve(1000));
        Assert.Equal(2, _pool.LimitsReached);
    }

    [Fact]
    public void Spare_memory_leaves_room_for_needed_memory()
    {
        while (_pool.Open("alice").TryReserveSpare(10)) Assert.InRange(_pool.UsedBytes, 0, 2000);
        Assert.True(_pool.Open("alice").TryReserve(500));
    }

    [Fact]
    public void An_oversized_request_is_admitted_alone_and_leaves_half_for_other_users()
    {
        Assert.True(_pool.Open("alice").TryAdmit(100_000));
        Assert.False(_pool.Open("alice").TryAdmit(1));
        Assert.False(_pool.Open("bob").TryAdmit(100_000));
        Assert.True(_pool.Open("bob").TryAdmit(1000));
        Assert.False(_pool.Open("alice").TryOverdraw(1));
        Assert.True(_pool.Open("bob").TryOverdraw(1));
    }

    [Fact]
    public void Waiters_keep_their_order_within_a_user_and_do_not_delay_other_users()
    {
        List<string> admitted = [];
        var holder = _pool.Open("alice");
        var cancelled = _pool.Open("alice");
        holder.Reserve(1000);
        cancelled.AdmitLater(5000, () => admitted.Add("cancelled"));
        _pool.Open("alice").AdmitLater(1900, () => admitted.Add("large"));
        _pool.Open("alice").AdmitLater(10, () => admitted.Add("small"));
        Assert.False(_pool.Open("alice").TryAdmit(1));
        _pool.Open("bob").AdmitLater(10, () => admitted.Add("bob"));
        cancelled.Dispose();
        Assert.Equal(["bob"], admitted);
        holder.Release(1000);
        Assert.Equal(["bob", "large", "small"], admitted);
    }

    [Fact]
    public async Task Concurrent_holders_are_all_admitted_and_leave_nothing_reserved()
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(seed => Task.Run(async () =>
        {
            var random = new Random(seed);
            for (var i = 0; i < 2000; i++)
            {
                using var account = _pool.Open($"user{random.Next(3)}");
                var bytes = random.Next(1, 4000);
                var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                if (account.TryAdmit(bytes)) admitted.SetResult();
                else account.AdmitLater(bytes, admitted.SetResult);
                if (random.Next(4) == 0) continue;
                await admitted.Task;
                Assert.Equal(bytes, account.HeldBytes);
                account.Add(random.Next(-5000, 500));
            }
        }))).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, _pool.UsedBytes);
        Assert.True(_pool.Open("user0").TryReserve(2000));
    }
}
