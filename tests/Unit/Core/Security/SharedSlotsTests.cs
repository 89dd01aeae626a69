using ActorBroker.Core.Security;

namespace ActorBroker.Tests.Unit.Core.Security;

public sealed class SharedSlotsTests
{
    [Fact]
    public void One_user_may_have_all_slots_until_others_need_their_share()
    {
        var slots = new SharedSlots<string>(limit: 7);
        Assert.Equal([7, 3, 2, 0], [Take("eve"), Take("alice"), Take("bob"), Take("eve")]);

        int Take(string user)
        {
            for (var taken = 0; ; taken++)
            {
                if (slots.IsFull && slots.FindSurplus(user) is { } holder) slots.Remove(holder, holder);
                if (slots.IsFull) return taken;
                slots.Add(user, user);
            }
        }
    }
}
