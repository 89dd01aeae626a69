using ActorBroker.Server.Web.Management;

namespace ActorBroker.Tests.Broker.Server.Web;

public sealed class LargeBodiesTests
{
    [Fact]
    public async Task Restricted_users_never_delay_an_administrator_and_take_turns_with_each_other()
    {
        var bodies = new LargeBodies();
        var freeFirst = await bodies.EnterAsync("first", default);
        var freeSecond = await bodies.EnterAsync("second", default);
        var third = bodies.EnterAsync("third", default);
        var firstAgain = bodies.EnterAsync("first", default);

        Assert.True(bodies.EnterAsync("", default).IsCompletedSuccessfully);
        freeFirst();
        await third;
        Assert.False(firstAgain.IsCompleted);
        freeSecond();
        await firstAgain;
    }
}
