using ActorBroker.Core.Controller;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class FairQueueTests
{
    [Fact]
    public void Users_take_turns_and_so_do_the_connections_of_a_user()
    {
        var queue = new FairQueue<string>(100);
        foreach (var item in (string[])["a1x", "a1y", "a1z", "a2x", "a3x", "b1x", "b1y"]) queue.Add(new(item[..1], item[1..2]), item);
        Assert.Equal(["a1x", "b1x", "a2x", "b1y", "a3x", "a1y", "a1z"], Drain(queue));
    }

    [Fact]
    public void A_flood_drops_only_its_own_oldest_items()
    {
        var queue = new FairQueue<int>(30);
        for (var item = 0; item < 100; item++) queue.Add(new("a", "flood"), item);
        queue.Add(new("a", "other"), -1);
        Assert.Equal([90, -1, .. Enumerable.Range(91, 9)], Drain(queue));
    }

    [Fact]
    public void A_user_with_many_connections_gets_half_of_the_capacity()
    {
        var queue = new FairQueue<int>(30);
        for (var item = 0; item < 100; item++) queue.Add(new("a", $"{item}"), item);
        Assert.Equal(15, queue.Count);
        queue.Add(new("b", ""), -1);
        Assert.Equal(-1, Drain(queue)[1]);
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Below_its_limits_the_queue_returns_every_item_once_and_in_the_order_of_its_connection() =>
        Prop.ForAll(Gen.Choose(-4, 8).ArrayOf(60).ToArbitrary(), steps =>
        {
            var queue = new FairQueue<(int Source, int Index)>(1000);
            List<(int Source, int Index)> added = [];
            List<(int Source, int Index)> taken = [];
            foreach (var (index, source) in steps.Index())
            {
                if (source >= 0)
                {
                    queue.Add(new($"{source / 3}", $"{source % 3}"), (source, index));
                    added.Add((source, index));
                }
                else if (queue.Count > 0) taken.Add(queue.Dequeue());
            }

            Assert.Equal(added.Order(), taken.Concat(Drain(queue)).OrderBy(item => item.Source));
        }).Check(Runs.Of(200));

    private static List<T> Drain<T>(FairQueue<T> queue)
    {
        List<T> items = [];
        while (queue.TryPeek(out var next))
        {
            Assert.Equal(next, queue.Dequeue());
            items.Add(next);
        }

        return items;
    }
}
