using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Upgrades;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit2;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Tests.Actors.Controller;

/// <summary>Controllers whose journal is on three voters, each with a disk of its own. Each allocated producer id is a change, so
/// the next id is the number of changes that a controller has.</summary>
[Trait("Category", "Slow")]
public class ControllerJournalTests : TestKit
{
    private const string VotesAgain = "The controller journal in 3 is writable again";
    private const int MaxEntryBytes = 10_000;

    private static readonly ImmutableArray<BrokerId> Voters = [new(1), new(2), new(3)];
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>Between two checks of a condition; the TestKit's default is a tenth of the timeout.</summary>
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(20);

    private readonly FaultyFileSystem _files = new(TimeProvider.System);
    private readonly Dictionary<BrokerId, IActorRef> _voters = [];
    private readonly LogLines _log = new();
    private long _unique;
    private long _requests;
    private long _allocated;

    public ControllerJournalTests() : base(
        ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s").WithFallback(Reference.Document.Akka))
    {
        foreach (var voter in Voters) StartVoter(voter);
    }

    [Fact]
    public void The_next_controller_continues_the_journal()
    {
        for (var broker = 1; broker <= 3; broker++)
        {
            var controller = Start(broker);
            Allocate(controller, 3);
            Stop(controller);
        }
    }

    [Fact]
    public void A_minority_of_the_voters_may_be_down_and_catches_up()
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[1]);
        Allocate(controller);
        StartVoter(Voters[1]);
        StopVoter(Voters[2]);
        Allocate(controller); // The second voter gets this change together with the missing one.
        Stop(controller);
        Allocate(Start(2));
    }

    [Fact]
    public void Without_a_majority_no_change_is_committed()
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[1]);
        StopVoter(Voters[2]);
        Send(controller);
        ExpectNoMsg(TimeSpan.FromMilliseconds(300));
        StartVoter(Voters[2]);
        ExpectAllocated();
    }

    [Fact]
    public void A_linearizable_read_waits_for_a_majority()
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[1]);
        StopVoter(Voters[2]);
        var backup = new BackupImage(default, "b", "file:///b", IntervalMs: 1000, RetentionMs: 1000, BytesPerSecond: 0);
        controller.Tell(new Request(1, ++_requests, new ControllerCommand.ConfirmBackup(backup, Voters[0])), TestActor);
        Send(controller);
        ExpectNoMsg(TimeSpan.FromMilliseconds(300));
        StartVoter(Voters[2]);
        Assert.IsType<ControllerCommand.BackupCommand.Answer>(ExpectMsg<Response>().Answer);
        ExpectAllocated();
    }

    [Fact]
    public void A_controller_that_stops_answers_waiting_requests()
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[1]);
        StopVoter(Voters[2]);
        Send(controller);
        Send(controller);
        Recover(controller); // Its answer shows that both requests have arrived.
        Sys.Stop(controller);
        Assert.Equal([_requests - 1, _requests], [ExpectMsg<Failed>().Number, ExpectMsg<Failed>().Number]);
    }

    [Fact]
    public void A_controller_is_elected_although_a_vote_takes_longer_than_the_election_timeout()
    {
        var controller = Start(1);
        Allocate(controller);
        Stop(controller);
        Allocate(Start(2, voter => new SlowVotes(voter, Sys.Scheduler, delay: 12 * Soon)));
    }

    [Fact]
    public void A_controller_whose_own_voter_hangs_commits_and_is_elected_through_the_others()
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[0]);
        Sys.ActorOf(Akka.TestKit.TestActors.BlackHoleActor.Props, "voter-1-hanging"); // A voter that is blocked in a flush never responds.
        Allocate(controller, 3);
        Stop(controller);
        Allocate(Start(1));
    }

    [Fact]
    public void A_replaced_controller_stops()
    {
        Allocate(Start(1));
        var second = Start(2);
        Allocate(second);
        AwaitCondition(() => _log.Has("Broker 2 has become controller"), MaxWait, Often);
        Allocate(second);
    }

    [Fact]
    public void A_snapshot_replaces_events_also_on_a_voter_that_was_down()
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[2]);
        Allocate(controller, 1000);
        StartVoter(Voters[2]);
        StopVoter(Voters[0]);
        Allocate(controller);
        Stop(controller);
        controller = Start(3);
        Allocate(controller);
        Assert.Equal(_allocated, Recover(controller).Version);
        Assert.True(_files.FileExists("3/quorum-snapshot.1"));
    }

    [Fact]
    public void A_voter_with_a_damaged_disk_gets_the_journal_from_the_others()
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[2]);
        CorruptState(Voters[2]);
        StartVoter(Voters[2]);
        Allocate(controller);
        Stop(controller);
        Allocate(Start(2));
    }

    [Fact]
    public void A_voter_whose_state_is_unreadable_gets_the_journal_from_the_others()
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[2]);
        var votes = _log.Count(VotesOf(3));
        _files.MakeUnreadable("3/quorum-state.1", 0..1);
        _files.MakeUnreadable("3/quorum-state.2", 0..1);
        StartVoter(Voters[2]);
        Allocate(controller);
        AwaitCondition(() => _log.Has("The controller journal in 3 is") && _log.Count(VotesOf(3)) > votes, MaxWait, Often);
    }

    [Fact]
    public void A_voter_that_has_lost_acknowledged_entries_does_not_vote_until_it_has_them_again()
    {
        var controller = Start(1);
        Allocate(controller, 2);
        StopVoter(Voters[2]);
        Allocate(controller); // The third voter does not have it.
        Stop(controller);
        StopVoter(Voters[1]);
        using (var log = _files.Open("2/entries-0/00000000000000000000.log", LogFileMode.OpenExisting)) log.SetLength(100);
        StartVoter(Voters[1]);
        StartVoter(Voters[2]);
        StopVoter(Voters[0]);
        controller = Start(2);
        AwaitCondition(() => _log.Has("No controller was elected"), MaxWait, Often);
        AwaitCondition(() => _log.Has("2 reports that the last entries are missing"), MaxWait, Often);
        StartVoter(Voters[0]);
        Allocate(controller, 2);
        AwaitCondition(() => _log.Has(RepairOf(2)), MaxWait, Often);
        StopVoter(Voters[0]);
        Allocate(controller);
        Stop(controller);
        Allocate(Start(3));
    }

    /// <param name="at">In the length of a batch, in its records, or in the batch before the last one.</param>
    [Theory]
    [InlineData(8)]
    [InlineData(80)]
    [InlineData(-300)]
    public void A_voter_whose_log_has_a_flipped_bit_gets_the_journal_from_the_others(int at)
    {
        var controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[1]); // Then a majority needs the third voter, so it has all entries.
        Allocate(controller, 20);
        StartVoter(Voters[1]);
        StopVoter(Voters[2]);
        using (var log = _files.Open("3/entries-0/00000000000000000000.log", LogFileMode.OpenExisting))
        {
            var bytes = new byte[1];
            var position = at < 0 ? log.LengthBytes + at : at;
            log.Read(bytes, position);
            bytes[0] ^= 0x40;
            log.Write(bytes, position);
        }
        StartVoter(Voters[2]);
        Allocate(controller);
        AwaitCondition(() => _log.Has(RepairOf(3)), MaxWait, Often);
        Assert.False(_log.Has("was renamed"));
        StopVoter(Voters[1]);
        Allocate(controller);
        Stop(controller);
        Allocate(Start(3));
    }

    [Fact]
    public void Voters_whose_logs_are_all_corrupt_in_different_places_repair_each_other()
    {
        CorruptEntries(voter => 2 * voter.Value);
        Allocate(Start(2));
        AwaitCondition(() => Voters.All(voter => _log.Has(RepairOf(voter.Value))), MaxWait, Often);
    }

    [Fact]
    public void Voters_that_have_all_lost_the_same_entry_elect_no_controller_and_name_it()
    {
        CorruptEntries(_ => 4);
        Start(2);
        AwaitCondition(() => _log.Has("no intact copy is left on the responding voters where entries 4 to 4 are corrupt"), MaxWait, Often);
    }

    [Fact]
    public void A_controller_writes_a_snapshot_for_a_voter_whose_newer_one_is_corrupt()
    {
        var controller = Start(1, voter => new SnapshotsForVoter1(voter));
        Allocate(controller);
        StopVoter(Voters[2]);
        Allocate(controller, 999);
        AwaitCondition(() => _files.FileExists("1/quorum-snapshot.2"), MaxWait, Often);
        Stop(controller);
        StopVoter(Voters[0]);
        VoterFile.Snapshot(_files, "1").Delete();
        StartVoter(Voters[0]);

        controller = Start(2);

        AwaitCondition(() => _log.Has(RepairOf(1)), MaxWait, Often);
        Stop(controller);
        StopVoter(Voters[1]);
        StartVoter(Voters[2]);
        Allocate(Start(1));
    }

    [Fact]
    public void Voters_whose_journals_are_all_damaged_do_not_start_an_empty_one()
    {
        var controller = Start(1);
        Allocate(controller);
        Stop(controller);
        foreach (var voter in Voters)
        {
            StopVoter(voter);
            CorruptState(voter);
            _files.DeleteDirectory($"{voter}/entries-0");
            StartVoter(voter);
        }
        controller = Start(1);
        AwaitCondition(() => _log.Has("3 has lost its journal to corruption"), MaxWait, Often);
        Stop(controller);

        var warnings = _log.Count("No controller was elected");
        foreach (var voter in Voters)
        {
            StopVoter(voter); // A restart must not make a voter forget that it had a journal.
            StartVoter(voter);
        }
        Start(1);
        AwaitCondition(() => _log.Count("No controller was elected") > warnings, MaxWait, Often);
    }

    [Fact]
    public void Half_a_batch_that_a_crash_has_left_is_no_damage()
    {
        var controller = Start(1);
        Allocate(controller);
        Stop(controller);
        StopVoter(Voters[1]);
        VoterStore.Open(_files, "2", static () => 0, _log).Abandon(); // As after a crash.
        using (var log = _files.Open("2/entries-0/00000000000000000000.log", LogFileMode.OpenExisting))
            log.Write([0, 0, 0, 0, 0, 0, 0, 9, 1, 2, 3], log.LengthBytes);
        StartVoter(Voters[1]);
        StopVoter(Voters[2]);
        Allocate(Start(1));
        Assert.False(_log.Has("is unreadable") || _log.Has("it will be repaired") || _log.Has("is damaged"));
    }

    [Fact]
    public void A_voter_whose_disk_is_full_votes_again_when_there_is_room()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Akka.Event.Error)); // An error would arrive in place of a response.
        var disk = new FaultyFileSystem(TimeProvider.System);
        var writes = 0;
        StopVoter(Voters[2]);
        StartVoter(Voters[2], disk);
        var controller = Start(1);
        Allocate(controller);
        AwaitCondition(() => _log.Has(VotesOf(3)), MaxWait, Often);
        disk.FailWrite = _ =>
        {
            writes++;
            return false;
        };
        disk.FreeBytes = 10;
        Allocate(controller, 2);
        AwaitCondition(() => writes >= 3, MaxWait, Often);
        Assert.Equal(1, _log.Count("No space left for the controller journal in 3")); // Not at each attempt.
        Assert.False(_log.Has("   at ") || _log.Has("recovered"));

        disk.FreeBytes = long.MaxValue;
        AwaitCondition(() => _log.Has(VotesAgain), MaxWait, Often);
        StopVoter(Voters[0]);
        Allocate(controller);
    }

    /// <summary>Found by simulation (seed 3435): after a failed flush, a voter read entries from the system's cache as if they
    /// were durable. Then the power failed too, and two voters elected a controller without committed entries.</summary>
    [Fact]
    public void A_voter_whose_flush_failed_does_not_vote_before_a_flush_succeeds()
    {
        var disk = new FaultyFileSystem(TimeProvider.System);
        var flushes = 0;
        StopVoter(Voters[2]);
        StartVoter(Voters[2], disk);
        var controller = Start(1);
        Allocate(controller);
        AwaitCondition(() => _log.Has(VotesOf(3)), MaxWait, Often);
        disk.FailFlush = path => path.Contains("entries", StringComparison.Ordinal) && ++flushes > 0;
        Allocate(controller, 2);
        AwaitCondition(() => flushes >= 4, MaxWait, Often);
        Assert.False(_log.Has(VotesAgain));

        disk.FailFlush = null;
        AwaitCondition(() => _log.Has(VotesAgain), MaxWait, Often);
        StopVoter(Voters[0]);
        Allocate(controller);
    }

    /// <summary>The next flush succeeds and writes nothing, since Linux marks pages as clean when it could not write them.</summary>
    [Fact]
    public void Entries_that_a_failed_flush_has_not_written_are_written_again()
    {
        var disk = new FaultyFileSystem(TimeProvider.System);
        var failures = 0;
        StopVoter(Voters[2]);
        StartVoter(Voters[2], disk);
        var controller = Start(1);
        Allocate(controller);
        AwaitCondition(() => _log.Has(VotesOf(3)), MaxWait, Often);
        StopVoter(Voters[1]); // Now the third voter is needed for a majority.
        disk.FailFlush = path => path.Contains("entries", StringComparison.Ordinal) && failures++ == 0;
        Allocate(controller);
        Assert.InRange(failures, 2, int.MaxValue);
        Stop(controller);
        foreach (var voter in new[] { Voters[0], Voters[2] }) StopVoter(voter);
        disk.CutPower();
        StartVoter(Voters[1]);
        StartVoter(Voters[2], disk);
        Allocate(Start(2));
    }

    [Fact]
    public void A_voter_with_the_disk_of_another_cluster_gets_no_entries_and_is_logged()
    {
        var controller = Start(1);
        Allocate(controller);
        Stop(controller);
        foreach (var voter in Voters) StopVoter(voter);
        foreach (var voter in Voters) _files.RenameDirectory(voter.ToString(), $"other-{voter}");
        foreach (var voter in Voters) StartVoter(voter);
        _allocated = 0;
        controller = Start(1);
        Allocate(controller);
        StopVoter(Voters[1]);
        _files.RenameDirectory("2", "was-2");
        _files.RenameDirectory("other-2", "2");
        StartVoter(Voters[1]);
        Allocate(controller);
        AwaitCondition(() => _log.Has("Ignoring voter 2 because its controller journal belongs to another cluster"), MaxWait, Often);
        Stop(controller);
        Allocate(Start(3));
    }

    /// <summary>Otherwise the change would never reach a majority of the voters, and no later change would be committed.</summary>
    [Fact]
    public void A_change_that_is_too_large_for_a_message_is_refused()
    {
        var controller = Start(1);
        Allocate(controller);
        controller.Tell(
            new Request(1, ++_requests, new ControllerCommand.ChangeConfigs(
                [new(ConfigResource.AllBrokers, [new("note", ConfigOperation.Set, new string('x', MaxEntryBytes))], Replace: false)])),
            TestActor);
        Assert.Contains("maximum-frame-size", ExpectMsg<Failed>().Reason, StringComparison.Ordinal);
        Allocate(controller);
    }

    /// <summary>Raising the level locks out the earlier release, which may still run on the other voters.</summary>
    [Fact]
    public void An_old_journal_is_migrated_only_when_a_majority_of_the_voters_runs_this_release()
    {
        var old = new MetadataVersions(MetadataVersion.Unversioned, (MetadataVersion)4);
        var controller = Start(1);
        var register = new ControllerCommand.RegisterBroker(Voters[0], [new("PLAINTEXT", "host", 1)], null, "cluster") { Versions = old };
        controller.Tell(new Request(1, ++_requests, register), TestActor);
        ExpectMsg<Response>();
        Stop(controller);
        controller = Start(1);
        AwaitCondition(() => _log.Has("Controller starting at metadata version 3"), MaxWait, Often);

        Send(controller);
        Beat(1, MetadataVersions.Supported);
        Beat(9, MetadataVersions.Supported);
        Beat(2, old);
        ExpectNoMsg(5 * Soon);
        Assert.False(_log.Has("Migrating"));

        Beat(3, MetadataVersions.Supported);
        AwaitCondition(BeatOfOldBrokerHasResponse, MaxWait, Often);
        Assert.Contains(
            $"The cluster is at metadata.version {(short)MetadataVersions.Supported.Max}", ExpectMsg<BrokerHeartbeatResponse>().Refusal,
            StringComparison.Ordinal);
        Send(controller);
        var allocated = (Response)FishForMessage(message => message is Response);
        Assert.Equal(new ControllerCommand.AllocateProducerIds.Answer(0, 1), allocated.Answer);

        bool BeatOfOldBrokerHasResponse()
        {
            Beat(2, old);
            return HasMessages;
        }

        void Beat(int broker, MetadataVersions versions) =>
            controller.Tell(new BrokerHeartbeat(new(broker), 1, 0, 0, HasGap: false) { Versions = versions }, TestActor);
    }

    /// <summary>Starts a controller. Its node does not start another one when this one has stopped.</summary>
    private IActorRef Start(int broker, Func<ICanTell, ICanTell>? link = null) => Sys.ActorOf(ControllerNode.Props(new ControllerNodeParts(
        new BrokerId(broker), ControllerActor.Props(new ControllerParts(
            new BrokerId(broker), ControllerPolicy.From(Reference.Settings), () => Interlocked.Increment(ref _unique),
            () => [.. Voters.Select(v => new VoterAddress(v, "host", 1))],
            v => (link ?? (direct => direct))(Sys.ActorSelection($"/user/voter-{v.Id}-*")), MaxWait, Soon, 5 * Soon,
            QuorumLimits.Default with { LargestEntryBytes = MaxEntryBytes }, TimeProvider.System, _ => { }, _log)
        {
            Upgrade = JournalUpgrade.Apply,
        }),
        RestartDelay: TimeSpan.FromHours(1), Cluster: null, MaxWait, static _ => { }, TimeProvider.System, _log)));

    private void Allocate(IActorRef controller, int times = 1)
    {
        for (var i = 0; i < times; i++) Send(controller);
        for (var i = 0; i < times; i++) ExpectAllocated();
    }

    private void Send(IActorRef controller) =>
        controller.Tell(new Request(1, ++_requests, new ControllerCommand.AllocateProducerIds(new BrokerId(1), 1)), TestActor);

    private void ExpectAllocated() => Assert.Equal(
        new ControllerCommand.AllocateProducerIds.Answer(_allocated++, 1), ExpectMsg<Response>().Answer);

    /// <summary>The image that a new broker gets.</summary>
    private MetadataImage Recover(IActorRef controller)
    {
        var broker = CreateTestProbe();
        controller.Tell(new BrokerHeartbeat(new BrokerId(9), 1, 0, 0, HasGap: true), broker);
        var loader = new MetadataLoader();
        while (broker.ExpectMsg<object>() is not BrokerHeartbeatResponse and var message)
            Assert.True(message is MetadataDelta delta ? loader.TryLoad(delta) : loader.TryLoad((MetadataSnapshotPart)message, controller));
        return loader.Image;
    }

    private void Stop(IActorRef actor)
    {
        Watch(actor);
        Sys.Stop(actor);
        ExpectTerminated(actor);
    }

    private void StartVoter(BrokerId id, ILogFileSystem? disk = null) => _voters[id] = Sys.ActorOf(
        QuorumVoterActor.Props(new VoterParts(
            id, disk ?? _files, id.ToString(), () => (UInt128)Interlocked.Increment(ref _unique), QuorumLimits.Default,
            TimeProvider.System, _log)),
        $"voter-{id}-{Interlocked.Increment(ref _unique)}");

    private static string VotesOf(int voter) => $"Voter {voter} has stored all committed changes";

    private static string RepairOf(int voter) => $"The controller journal in {voter} has been repaired";

    private void CorruptState(BrokerId voter)
    {
        foreach (var copy in new[] { 1, 2 }) _files.WriteAll($"{voter}/quorum-state.{copy}", [1, 2, 3]);
    }

    /// <summary>Commits ten changes on all voters, stops the controller, and corrupts one entry of each voter.</summary>
    private void CorruptEntries(Func<BrokerId, int> offsetOn)
    {
        var controller = Start(1);
        for (var i = 0; i < 10; i++) Allocate(controller);
        AwaitCondition(() => Voters.All(voter => BatchEnds(voter).Count > 10), MaxWait, Often);
        Stop(controller);
        foreach (var voter in Voters)
        {
            StopVoter(voter);
            _files.FlipBit(SegmentOf(voter), bit: 8 * (BatchEnds(voter)[offsetOn(voter)] - 1));
            StartVoter(voter);
        }
    }

    private static string SegmentOf(BrokerId voter) => $"{voter}/entries-0/00000000000000000000.log";

    private List<int> BatchEnds(BrokerId voter)
    {
        List<int> ends = [];
        if (!_files.FileExists(SegmentOf(voter))) return ends;
        foreach (var batch in new RecordBatches(_files.ReadAll(SegmentOf(voter)))) ends.Add(ends.LastOrDefault() + batch.Bytes.Length);
        return ends;
    }

    private void StopVoter(BrokerId id) => Stop(_voters[id]);

    private sealed class SnapshotsForVoter1(ICanTell voter) : ICanTell
    {
        public void Tell(object message, IActorRef sender)
        {
            if (message is not QuorumRequest.Install || voter.ToString()!.Contains("voter-1-", StringComparison.Ordinal))
                voter.Tell(message, sender);
        }
    }

    private sealed class SlowVotes(ICanTell voter, IScheduler scheduler, TimeSpan delay) : ICanTell
    {
        public void Tell(object message, IActorRef sender)
        {
            if (message is QuorumRequest.Vote) scheduler.ScheduleTellOnce(delay, voter, message, sender);
            else voter.Tell(message, sender);
        }
    }
}
