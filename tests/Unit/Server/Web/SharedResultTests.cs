using ActorBroker.Server.Web;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Unit.Server.Web;

public sealed class SharedResultTests
{
    [Fact]
    public async Task Callers_share_a_call_in_progress_and_then_its_result_until_it_is_a_second_old()
    {
        var time = new FakeTimeProvider();
        var answer = new TaskCompletionSource<int>();
        var shared = new SharedResult<int>(time);
        var first = shared.GetAsync(() => answer.Task);
        time.Advance(TimeSpan.FromSeconds(9));
        var second = shared.GetAsync(() => Task.FromResult(2));
        answer.SetResult(1);
        Assert.Equal((1, 1), (await first, await second));

        Assert.Equal(3, await shared.GetAsync(() => Task.FromResult(3)));
        time.Advance(TimeSpan.FromSeconds(0.9));
        Assert.Equal(3, await shared.GetAsync(() => Task.FromResult(4)));
    }
}
