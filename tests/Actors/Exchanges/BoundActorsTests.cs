using ActorBroker.Client;
using ActorBroker.Exchanges;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Actors.Exchanges;

public sealed class BoundActorsTests : TestKit
{
    /// <summary>Actors often forward the failure of a request of their own.</summary>
    [Fact]
    public async Task Each_failure_that_an_actor_sends_is_a_refusal()
    {
        Exception[] causes =
            [new InvalidOperationException("no address"), new AskTimeoutException("no answer"), new TaskCanceledException("stopped")];
        var actor = Sys.ActorOf(
            dsl => dsl.Receive<Record<byte[]>>((record, context) => context.Sender.Tell(new Status.Failure(causes[(int)record.Offset]))));
        var path = actor.Path.ToStringWithoutAddress();
        using var actors = new BoundActors(Sys);
        var refused = await actors.DeliverAsync([.. causes.Select((_, i) => (path, new Record<byte[]>("x", null, null) { Offset = i }))]);
        Assert.Equal(causes, refused.Select(each => each.Why));
    }
}
