using ActorBroker.Controller;
using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Actors.Controller;

/// <summary>Starts controllers one after the other, on the journal of one voter.</summary>
public abstract class ControllerKit : TestKit
{
    /// <summary>After which requests to the controller are repeated.</summary>
    protected static readonly TimeSpan Retry = TimeSpan.FromMinutes(1);

    private readonly Voter _voter;
    private long _runs;

    /// <param name="config">Besides the broker's own.</param>
    protected ControllerKit(string config = "") : base(
        ConfigurationFactory.ParseString(config + "\nakka.test.single-expect-default = 30s").WithFallback(Reference.Document.Akka)) =>
        _voter = new Voter(Sys.ActorOf(QuorumVoterActor.Props(new VoterParts(
            new(0), new InMemoryFileSystem(TimeProvider.System), "journal", () => 1, QuorumLimits.Default, TimeProvider.System,
            NullLogger.Instance))));

    /// <summary>It stands still, except in tests that advance it.</summary>
    protected FakeTimeProvider Time { get; } = new();

    /// <summary>The voter gets no messages: nothing is committed.</summary>
    protected bool IsVoterCutOff { set => _voter.IsCutOff = value; }

    /// <param name="node">Null: the broker is alone.</param>
    /// <returns>The controller, which is elected.</returns>
    private protected IActorRef StartController(ControllerPolicy policy, ILogger? log = null, Address? node = null)
    {
        var parts = new ControllerParts(
            new(0), policy, () => ++_runs, () => [VoterAddress.Unknown(new(0))], _ => _voter, Retry,
            TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10), QuorumLimits.Default, Time, cause => Assert.Fail(cause.Message),
            log ?? NullLogger.Instance)
        {
            Node = node,
        };
        var probe = CreateTestProbe();
        Sys.ActorOf(Props.Create(() => new Parent(ControllerActor.Props(parts), probe)));
        probe.ExpectMsg<ControllerActor.Elected>();
        return probe.LastSender;
    }

    private sealed class Voter(IActorRef actor) : ICanTell
    {
        public volatile bool IsCutOff;

        public void Tell(object message, IActorRef sender)
        {
            if (!IsCutOff) actor.Tell(message, sender);
        }
    }

    private sealed class Parent : ReceiveActor
    {
        public Parent(Props controller, IActorRef test)
        {
            Context.ActorOf(controller);
            Receive<ControllerActor.Elected>(test.Forward);
        }
    }
}
