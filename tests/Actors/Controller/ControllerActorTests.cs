using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Membership;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Tests.Actors.Controller;

/// <summary>The state of the controller, its messages to the brokers, and its responses.</summary>
public class ControllerActorTests : ControllerKit
{
    private static readonly BrokerId Self = new(0), Voter = new(9);

    /// <summary>Sessions end only when a test lets the time pass.</summary>
    private static readonly ControllerPolicy Policy = ControllerPolicy.From(Reference.Settings) with
    {
        BrokerSessionTimeout = TimeSpan.FromHours(1),
        Features = BrokerModules.ControllerRules,
        Voters = [Voter],
    };

    private static readonly Address Here = new("akka.tcp", "s", "here", 1);
    private static readonly Address There = new("akka.tcp", "s", "there", 1);
    private static readonly Address VoterNode = new("akka.tcp", "s", "voter", 1);

    private readonly ControllerCommand.RegisterBroker _register =
        new ControllerCommand.RegisterBroker(new BrokerId(0), [new BrokerEndpoint("PLAINTEXT", "h", 1)], null, "c1");

    [Fact]
    public void Brokers_receive_a_change_before_the_request_is_answered()
    {
        var controller = Start(out _);
        Heartbeat(controller);
        controller.Tell(Ask(1, _register), TestActor);
        var delta = ExpectMsg<MetadataDelta>();
        Assert.Equal(0, delta.From);
        var response = ExpectMsg<Response>();
        Assert.Equal((1, 2), (response.Number, response.Version));
        Assert.Equal(new ControllerCommand.RegisterBroker.Answer("c1", 1), response.Answer);
        Assert.Equal(response.Version, MetadataImage.Empty.Apply(delta).Version);
    }

    [Fact]
    public void A_broker_of_an_older_release_gets_no_metadata_but_the_reason()
    {
        var controller = Start(out _);
        controller.Tell(Ask(1, _register with { Versions = MetadataVersions.Supported }), TestActor);
        ExpectMsg<Response>();
        // An answer would renew its lease.
        controller.Tell(new BrokerHeartbeat(new BrokerId(1), 6, Version: 1, 1, HasGap: true), TestActor);
        // A starting broker may have received a part of the metadata before the upgrade was finalized.
        foreach (var version in (long[])[0, 1])
        {
            controller.Tell(new BrokerHeartbeat(new BrokerId(1), 7, version, 0, HasGap: false) { SentAt = 9 }, TestActor);
            var response = ExpectMsg<BrokerHeartbeatResponse>();
            Assert.Equal((0, 9), (response.Version, response.SentAt));
            Assert.Contains("metadata.version", response.Refusal);
        }
        controller.Tell(Ask(1, _register with { Broker = new BrokerId(1) }, incarnation: 7), TestActor);
        Assert.Equal(ErrorCode.UnsupportedVersion, ((ControllerCommand.RegisterBroker.Answer)ExpectMsg<Response>().Answer).Result.Error);
    }

    [Fact]
    public void A_refused_command_changes_nothing()
    {
        var controller = Start(out _);
        Heartbeat(controller);
        controller.Tell(Ask(1, new ControllerCommand.DeleteTopics([new TopicRef("unknown", TopicId.None)])), TestActor);
        var response = ExpectMsg<Response>();
        Assert.Equal(0, response.Version);
        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition,
            Assert.IsType<ControllerCommand.DeleteTopics.Answer>(response.Answer).Topics[0].Result.Error);
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public void Commands_are_decided_one_after_the_other()
    {
        var controller = Start(out _);
        controller.Tell(Ask(0, _register), ActorRefs.NoSender);
        for (var i = 0; i < 5; i++) controller.Tell(Ask(i + 1, Create("same", (UInt128)(i + 2))), TestActor);
        var errors = ReceiveN(5).Cast<Response>()
            .Select(d => ((ControllerCommand.CreateTopics.Answer)d.Answer).Topics[0].Result.Error);
        Assert.Equal([ErrorCode.None, .. Enumerable.Repeat(ErrorCode.TopicAlreadyExists, 4)], errors);
    }

    [Fact]
    public void Waiting_commands_are_committed_together_with_brokers_first_and_clients_in_turn()
    {
        var controller = StartWithSlowCommit();
        for (var i = 0; i < 3; i++) controller.Tell(Ask(10 + i, Create($"flood{i}", (UInt128)(10 + i))) with { User = "a" }, TestActor);
        controller.Tell(Ask(20, Create("other", 20)) with { User = "b" }, TestActor);
        controller.Tell(Ask(30, new ControllerCommand.AllocateProducerIds(Self, 1)), TestActor);
        ResumeCommits(controller);

        Assert.Equal(5, ExpectMsg<MetadataDelta>().Events.Length);
        var responses = ReceiveN(5).Cast<Response>().ToList();
        Assert.Equal([30, 10, 20, 11, 12], responses.Select(response => response.Number));
        Assert.Equal([4, 5, 6, 7, 8], responses.Select(response => response.Version));
    }

    [Fact]
    public void A_rejection_waits_for_the_commit_of_its_cause_and_a_retry_in_the_same_batch_is_not_executed()
    {
        var controller = StartWithSlowCommit();
        var allocate = Ask(10, new ControllerCommand.AllocateProducerIds(Self, 1));
        foreach (var request in (Request[])[allocate, allocate, Ask(11, Create("t", 11)), Ask(12, Create("t", 12))])
            controller.Tell(request, TestActor);
        ResumeCommits(controller);

        Assert.Equal(2, ExpectMsg<MetadataDelta>().Events.Length);
        var responses = ReceiveN(4).Cast<Response>().ToList();
        Assert.Equal([10, 11, 12, 10], responses.Select(response => response.Number));
        Assert.Equal(responses[0], responses[3]);
        Assert.Equal(ErrorCode.TopicAlreadyExists, ((ControllerCommand.CreateTopics.Answer)responses[2].Answer).Topics[0].Result.Error);
    }

    [Fact]
    public void More_commands_without_changes_than_fit_into_a_batch_are_all_answered()
    {
        const int Count = 3 * CommandBatch.MaxCommands;
        var controller = StartWithSlowCommit();
        for (var i = 0; i < Count; i++) controller.Tell(Ask(10 + i, new ControllerCommand.DeleteQueue("q", new(1))), TestActor);
        ResumeCommits(controller);
        Assert.All(ReceiveN(Count), response => Assert.IsType<Response>(response));
    }

    [Fact]
    public void A_repeated_request_changes_the_metadata_once()
    {
        var controller = Start(out _);
        controller.Tell(Ask(1, _register), TestActor);
        controller.Tell(Ask(2, Create("t", 7)), TestActor);
        controller.Tell(Ask(2, Create("t", 7)), TestActor);
        var answers = ReceiveN(3).Cast<Response>().ToList();
        Assert.Equal(answers[1], answers[2]);
        controller.Tell(Ask(2, Create("t", 7), incarnation: 9), TestActor);
        Assert.NotEqual(answers[1].Answer, ExpectMsg<Response>().Answer);
    }

    [Fact]
    public void The_next_controller_has_the_state_from_the_journal()
    {
        var first = Start(out _);
        first.Tell(Ask(1, _register), TestActor);
        first.Tell(Ask(2, Create("t", 7)), TestActor);
        var version = ReceiveN(2).Cast<Response>().Last().Version;
        Watch(first);
        first.Tell(PoisonPill.Instance);
        ExpectTerminated(first);

        Start(out var image);
        Assert.Equal((version, "c1", new TopicId(7)), (image.Version, image.ClusterId, image.Topic("t")!.Id));
    }

    [Fact]
    public void A_broker_that_lacks_changes_at_two_heartbeats_gets_them_again()
    {
        var controller = Start(out _);
        controller.Tell(Ask(1, _register), TestActor);
        var version = ExpectMsg<Response>().Version;
        controller.Tell(new BrokerHeartbeat(Self, 1, 0, 0, HasGap: false), TestActor);
        Assert.Equal(0, ExpectMsg<MetadataDelta>().From);
        Assert.Equal(version, ExpectMsg<BrokerHeartbeatResponse>().Version);
        // Half of the changes have arrived; the others may still be on their way.
        controller.Tell(new BrokerHeartbeat(Self, 1, 1, 0, HasGap: false), TestActor);
        ExpectMsg<BrokerHeartbeatResponse>();
        controller.Tell(new BrokerHeartbeat(Self, 1, 1, 0, HasGap: false), TestActor);
        Assert.Equal(1, ExpectMsg<MetadataDelta>().From);
        ExpectMsg<BrokerHeartbeatResponse>();
        controller.Tell(new BrokerHeartbeat(Self, 1, 1, 0, HasGap: true), TestActor);
        Assert.Equal(1, ExpectMsg<MetadataDelta>().From);
        ExpectMsg<BrokerHeartbeatResponse>();
    }

    [Fact]
    public void Changes_in_two_messages_are_sent_again_one_heartbeat_later()
    {
        var controller = Start(out _);
        controller.Tell(Ask(1, _register), TestActor);
        ExpectMsg<Response>();
        var large = new ControllerCommand.ChangeConfigs(
            [new(ConfigResource.AllBrokers, [new("note", ConfigOperation.Set, new string('x', 600_000))], Replace: false)]);
        controller.Tell(Ask(2, large), TestActor);
        ExpectMsg<Response>();
        foreach (var messages in (int[])[2, 0, 2])
        {
            controller.Tell(new BrokerHeartbeat(Self, 1, 0, 0, HasGap: false), TestActor);
            for (var i = 0; i < messages; i++) ExpectMsg<MetadataDelta>();
            ExpectMsg<BrokerHeartbeatResponse>();
        }
    }

    [Fact]
    public void A_silent_broker_is_fenced_and_unfenced_when_it_has_caught_up()
    {
        var controller = Start(out _);
        controller.Tell(Ask(1, _register with { Incarnation = 5, IsFenced = true }), TestActor);
        var registered = ExpectMsg<Response>().Version;
        Heartbeat(controller, 5, registered);
        Assert.Equal(IsFenced(false), Change());

        Pass(controller, 0.6);
        Heartbeat(controller, 5, registered + 1);
        Pass(controller, 0.6);
        Assert.False(ImageOf(controller).Brokers[Self].IsFenced);
        Pass(controller, 0.6);
        Assert.True(UntilFenced(controller, Self));
        Heartbeat(controller, 5, registered + 1); // It has not published the version in which it was fenced.
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Heartbeat(controller, 5, registered + 2);
        Assert.Equal(IsFenced(false), Change());
    }

    [Fact]
    public void A_broker_is_unfenced_only_when_its_node_is_a_member()
    {
        var controller = Start(out _);
        controller.Tell(Ask(1, _register with { Incarnation = 5, IsFenced = true }), TestActor);
        var version = ExpectMsg<Response>().Version;
        var heartbeat = new BrokerHeartbeat(Self, 5, version, version, HasGap: false);
        controller.Tell(heartbeat with { Node = new(1, NodeStatus.Outside, TimeSpan.Zero, []) }, TestActor);
        Assert.Equal(NodeStep.Found, ExpectMsg<BrokerHeartbeatResponse>().Orders!.Step);
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        controller.Tell(heartbeat with { Node = new(1, NodeStatus.Up, TimeSpan.Zero, [1]) }, TestActor);
        Assert.Equal(NodeStep.Stay, ExpectMsg<BrokerHeartbeatResponse>().Orders!.Step);
        Assert.Equal(IsFenced(false), Change());
    }

    [Fact]
    public void A_broker_with_newer_metadata_than_the_journal_starts_anew()
    {
        var controller = Start(out var image);
        var node = new NodeReport(1, NodeStatus.Up, TimeSpan.Zero, [1]);
        controller.Tell(new BrokerHeartbeat(Self, 5, image.Version + 1, 0, HasGap: false) { Node = node }, TestActor);
        Assert.Equal(NodeStep.Rejoin, ExpectMsg<BrokerHeartbeatResponse>().Orders!.Step);
    }

    [Fact]
    public void A_controller_that_no_majority_of_the_voters_reaches_resigns()
    {
        var controller = Watch(Start(out _));
        controller.Tell(new ControllerActor.SessionsAge(2 * Policy.BrokerSessionTimeout));
        ExpectTerminated(controller);
    }

    [Fact]
    public void A_controller_whose_voters_send_heartbeats_but_commit_nothing_resigns()
    {
        var controller = Watch(Start(out _));
        IsVoterCutOff = true;
        controller.Tell(Ask(1, _register), ActorRefs.NoSender);
        for (var i = 0; i < 7; i++) Pass(controller, 0.9); // The first check notices the decision, and six timeouts follow.

        // If a periodic check has noticed the decision earlier, the controller has resigned already, and sends no response.
        controller.Tell(VoterHeartbeat, At(VoterNode, CreateTestProbe()));
        controller.Tell(new ControllerActor.SessionsAge(0.9 * Policy.BrokerSessionTimeout));
        ExpectTerminated(controller);
    }

    [Fact]
    public void A_broker_that_ends_while_its_unfencing_is_committed_is_fenced_again()
    {
        var controller = Start(out _);
        controller.Tell(Ask(1, _register with { Incarnation = 5, IsFenced = true }), TestActor);
        var registered = ExpectMsg<Response>().Version;
        IsVoterCutOff = true;
        Heartbeat(controller, 5, registered);
        controller.Tell(new ControllerActor.Absent([Self], Here));
        Assert.Equal(registered, ImageOf(controller).Version);
        IsVoterCutOff = false;
        Time.Advance(Retry);
        AwaitAssert(() => Assert.Equal(registered + 2, ImageOf(controller).Version), TimeSpan.FromSeconds(30));
        Assert.True(ImageOf(controller).Brokers[Self].IsFenced);
    }

    [Fact]
    public void After_a_recovery_from_a_snapshot_a_broker_is_unfenced_although_metadata_change()
    {
        var first = Start(out _);
        first.Tell(Ask(0, _register with { Incarnation = 5, IsFenced = true }), TestActor);
        var allocate = new ControllerCommand.AllocateProducerIds(Self, 1);
        for (var i = 1; i <= 1000; i++) first.Tell(Ask(i, allocate), TestActor);
        ReceiveN(1001);
        Watch(first);
        first.Tell(PoisonPill.Instance);
        ExpectTerminated(first);

        var controller = Start(out var recovered);
        controller.Tell(Ask(1, allocate), TestActor);
        Assert.True(ExpectMsg<Response>().Version > recovered.Version);
        Heartbeat(controller, 5, recovered.Version);
        Assert.Equal(IsFenced(false), Change());
    }

    [Fact]
    public void A_decommissioned_broker_is_removed_when_it_has_stopped()
    {
        var other = new BrokerId(1);
        var controller = Start(out _);
        controller.Tell(Ask(1, _register with { Incarnation = 5 }), TestActor);
        controller.Tell(Ask(2, _register with { Broker = other, Incarnation = 6 }), TestActor);
        controller.Tell(Ask(3, new ControllerCommand.DecommissionBroker(other)), TestActor);
        ReceiveN(3);
        Heartbeat(controller, 5);
        controller.Tell(new ControllerActor.Absent([other]));
        Assert.Equal(new MetadataEvent.BrokerChanged(other, 1, IsFenced: true, IsStopping: false, IsDraining: true), Change());

        // Until now it may have been only paused.
        controller.Tell(Ask(4, new ControllerCommand.ChangeBroker(other, 1, BrokerChange.Stop)), TestActor);
        Assert.Equal(new MetadataEvent.BrokerChanged(other, 1, IsFenced: true, IsStopping: true, IsDraining: true), Change());
        ExpectMsg<Response>();
        Assert.Equal(new MetadataEvent.BrokerUnregistered(other), Change());
    }

    /// <summary>Without an answer, its client sends newer copies until it gives up.</summary>
    [Fact]
    public void A_request_that_was_not_repeated_in_time_is_not_carried_out()
    {
        var controller = Start(out _);
        var broker = CreateTestProbe();
        controller.Tell(Ask(1, _register), TestActor);
        ExpectMsg<Response>();
        IsVoterCutOff = true;
        controller.Tell(Ask(2, Create("t", 7)), TestActor);
        controller.Tell(Ask(3, new ControllerCommand.DeleteTopics([new TopicRef("t", TopicId.None)])), TestActor);
        controller.Tell(new BrokerHeartbeat(Self, 1, long.MaxValue, 0, HasGap: false), broker);
        broker.ExpectMsg<BrokerHeartbeatResponse>(); // Both requests have arrived.
        Time.Advance(Retry);
        controller.Tell(Ask(4, Create("u", 8)), TestActor);
        IsVoterCutOff = false;
        Assert.Equal([2, 4], ReceiveN(2).Cast<Response>().Select(response => response.Number));
    }

    [Fact]
    public void A_new_controller_fences_unreachable_brokers_at_once_and_unseen_ones_after_a_while()
    {
        BrokerId[] unreachable = [new(1)], unseen = [new(2)];
        var first = Start(out _);
        foreach (var broker in unreachable.Concat(unseen).Append(Self))
            first.Tell(Ask(broker.Value, _register with { Broker = broker, Incarnation = 5 }), TestActor);
        ReceiveN(3);
        Watch(first);
        first.Tell(PoisonPill.Instance);
        ExpectTerminated(first);

        var controller = Start(out _);
        Heartbeat(controller, 5);
        controller.Tell(new ControllerActor.Absent([.. unreachable]));
        Assert.Equal(unreachable[0], Assert.IsType<MetadataEvent.BrokerChanged>(Change()).Broker);
        Pass(controller, 0.6);
        Heartbeat(controller, 5);
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Pass(controller, 0.6);
        Assert.Equal(unseen[0], Assert.IsType<MetadataEvent.BrokerChanged>(Change()).Broker);
    }

    [Fact]
    public void A_broker_id_is_free_only_when_its_process_is_unreachable()
    {
        var controller = Start(out _);
        controller.Tell(new BrokerHeartbeat(Self, 5, 0, 0, HasGap: false), At(There));
        controller.Tell(Ask(1, _register with { Incarnation = 5 }), At(There));
        controller.Tell(Ask(1, _register with { Incarnation = 6 }, incarnation: 2), TestActor);
        var answer = (ControllerCommand.RegisterBroker.Answer)ExpectMsg<Response>().Answer;
        Assert.Equal(ErrorCode.DuplicateBrokerRegistration, answer.Result.Error);

        controller.Tell(new ControllerActor.Absent([Self], There));
        controller.Tell(Ask(2, _register with { Incarnation = 6 }, incarnation: 2), TestActor);
        answer = (ControllerCommand.RegisterBroker.Answer)ExpectMsg<Response>().Answer;
        Assert.Equal((ErrorCode.None, 2), (answer.Result.Error, answer.BrokerEpoch));
    }

    /// <summary>A process repeats its registration twice a second until its start fails.</summary>
    [Fact]
    public void A_repeated_registration_with_the_id_of_another_broker_is_logged_once()
    {
        const string Line = "(registration): DuplicateBrokerRegistration";
        var log = new LogLines();
        var controller = Start(out _, Policy, log);
        controller.Tell(new BrokerHeartbeat(Self, 5, 0, 0, HasGap: false), At(There));
        controller.Tell(Ask(1, _register with { Incarnation = 5 }), At(There));
        foreach (var (incarnation, lines) in new (UInt128, int)[] { (6, 1), (7, 2) })
        {
            for (var attempt = 1; attempt <= 3; attempt++)
            {
                controller.Tell(Ask(attempt, _register with { Incarnation = incarnation }, incarnation), TestActor);
                ExpectMsg<Response>();
            }
            Assert.Equal(lines, log.Count(Line));
        }
    }

    private static ControllerCommand.CreateTopics Create(string name, UInt128 id) => new([NewTopic.Named(name, new TopicId(id))]);

    private static Request Ask(long number, ControllerCommand command, UInt128 incarnation = default) => new(incarnation, number, command);

    private static MetadataEvent IsFenced(bool fenced) => new MetadataEvent.BrokerChanged(Self, 1, fenced, false, false);

    private IActorRef Start(out MetadataImage recovered) => Start(out recovered, Policy);

    private IActorRef Start(out MetadataImage recovered, ControllerPolicy policy, ILogger? log = null)
    {
        var controller = StartController(policy, log, Here);
        recovered = ImageOf(controller);
        return controller;
    }

    /// <summary>Returns a controller whose commit of version 3 waits for the voter. The test actor receives its changes.</summary>
    private IActorRef StartWithSlowCommit()
    {
        var controller = Start(out _);
        controller.Tell(Ask(1, _register), TestActor);
        ExpectMsg<Response>();
        Heartbeat(controller);
        IsVoterCutOff = true;
        controller.Tell(Ask(2, Create("first", 2)), ActorRefs.NoSender);
        return controller;
    }

    private void ResumeCommits(IActorRef controller)
    {
        Assert.Equal(2, ImageOf(controller).Version); // All requests have arrived.
        IsVoterCutOff = false;
        Time.Advance(Retry / 2);
        Assert.Equal(2, ExpectMsg<MetadataDelta>().From);
    }

    private static BrokerHeartbeat VoterHeartbeat =>
        new(Voter, 0, 0, 0, HasGap: false) { Versions = new(MetadataVersion.Unversioned, MetadataVersions.Supported.Max) };

    /// <summary>Asks as the voter's broker, whose session this renews.</summary>
    private MetadataImage ImageOf(IActorRef controller)
    {
        var probe = CreateTestProbe();
        controller.Tell(VoterHeartbeat, At(VoterNode, probe));
        var loader = new MetadataLoader();
        while (probe.ReceiveOne(TimeSpan.FromSeconds(30)) is not BrokerHeartbeatResponse and var message)
            Assert.True(message is MetadataDelta delta ? loader.TryLoad(delta) : loader.TryLoad((MetadataSnapshotPart)message, controller));
        return loader.Image;
    }

    private bool UntilFenced(IActorRef controller, BrokerId broker) =>
        AwaitConditionNoThrow(() => ImageOf(controller).Brokers[broker].IsFenced, TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(10));

    /// <summary>Lets a share of the session timeout pass, in which the voter's broker is alive.</summary>
    private void Pass(IActorRef controller, double share)
    {
        ImageOf(controller);
        controller.Tell(new ControllerActor.SessionsAge(share * Policy.BrokerSessionTimeout));
    }

    /// <summary>The test actor is a broker that lacks no changes.</summary>
    private void Heartbeat(IActorRef controller, UInt128 incarnation = default, long published = 0)
    {
        controller.Tell(new BrokerHeartbeat(Self, incarnation, long.MaxValue, published, HasGap: false), TestActor);
        ExpectMsg<BrokerHeartbeatResponse>();
    }

    private MetadataEvent Change() => ExpectMsg<MetadataDelta>().Events.Single();

    /// <summary>An actor on that node.</summary>
    private Elsewhere At(Address node, IActorRef? receiver = null) => new(node, Sys, receiver);
}
