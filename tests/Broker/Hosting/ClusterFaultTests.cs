using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>An invalid request or a fault of a machine causes the correct error and a log line with the cause, and the cluster
/// recovers.</summary>
[Trait("Category", "Slow")]
public sealed class ClusterFaultTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly (string, string) MinInSync = ("min.insync.replicas", "2");

    [Fact]
    public async Task A_second_broker_with_an_id_is_refused()
    {
        await using var cluster = await BrokerCluster.StartAsync(1, ("broker.session.timeout.ms", "2000"));
        var refused = await Assert.ThrowsAsync<BrokerConfigException>(() => cluster.StartRivalAsync(1))
            .WaitAsync(BrokerCluster.MaxWait);
        Assert.Contains("broker.id = 1", refused.Message, StringComparison.Ordinal);
        Assert.Contains("Another process is already registered as broker 1", refused.Message, StringComparison.Ordinal);
        await cluster.LogOf(1).UntilAsync("(registration): DuplicateBrokerRegistration");
        Assert.Equal(1, cluster[1].Host.Metadata.Current.Brokers[new BrokerId(1)].Epoch);
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await client.CreateAsync("t", 1);
        Assert.Equal(0, await client.ProduceAsync("t", 0, "on"));
    }

    /// <summary>The broker is a voter too: neither its partitions nor its copy of the controller's journal are used.</summary>
    [Fact]
    public async Task A_broker_with_the_data_of_another_cluster_is_refused()
    {
        await using var foreign = await BrokerCluster.StartAsync(3);
        await CreateAsync(foreign, "theirs", 3);
        await foreign.StopAsync(3);
        var before = FilesIn(foreign.DiskOf(3), "data").ToList();
        await using var cluster = await BrokerCluster.StartAsync(3);
        var own = cluster[1].Host.Metadata.Current.ClusterId;
        var other = foreign[1].Host.Metadata.Current.ClusterId;
        await cluster.CrashAsync(3);
        var disk = cluster.DiskOf(3);
        cluster.ReplaceDisk(3, foreign.DiskOf(3));
        var refused = await Assert.ThrowsAsync<LogStorageException>(() => cluster.StartOneAsync(3))
            .WaitAsync(BrokerCluster.MaxWait);
        Assert.Contains(own, refused.Message, StringComparison.Ordinal);
        Assert.Contains(other, refused.Message, StringComparison.Ordinal);
        Assert.Equal(before, FilesIn(foreign.DiskOf(3), "data"));
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await client.CreateAsync("t", 1);

        cluster.ReplaceDisk(3, disk);
        await cluster.StartOneAsync(3).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers.Values.All(b => b.IsActive) && image.Topic("t") is not null);
    }

    [Fact]
    public async Task The_only_voter_does_not_start_with_partitions_whose_journal_is_lost()
    {
        await using var cluster = await BrokerCluster.StartAsync(1);
        await CreateAsync(cluster, "t", 1);
        await cluster.StopAsync(1);
        cluster.DiskOf(1).DeleteDirectory("data/__cluster_metadata");
        var refused = await Assert.ThrowsAsync<LogStorageException>(() => cluster.StartOneAsync(1)).WaitAsync(BrokerCluster.MaxWait);
        Assert.Contains("contains a partition", refused.Message, StringComparison.Ordinal);
        Assert.Contains(new("t", 0), Superblock.Read(Superblock.FileIn(cluster.DiskOf(1), "data").Read()).Partitions.Keys);
    }

    [Fact]
    public async Task A_voter_that_lost_its_disk_gets_the_journal_from_the_others_and_votes()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await CreateAsync(cluster, "t", 3);
        await ProduceAsync(cluster, "t", "first");
        await cluster.CrashAsync(3);
        cluster.ReplaceDisk(3, new InMemoryFileSystem(TimeProvider.System));
        cluster.LogOf(3).Clear(); // The first process began with an empty disk too.
        await cluster.StartOneAsync(3).WaitAsync(BrokerCluster.MaxWait);
        await cluster.LogOf(3).UntilAsync("Voter starting with an empty controller journal");
        // The broker serves without its vote. If another voter crashed before the new disk counts, no majority would be left.
        await cluster.LogOf(3).UntilAsync("is now eligible to vote");
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions.All(p => p.Isr.Length == 3));

        // Now the journal and the partition need broker 3 for a majority.
        await CreateAsync(cluster, "u", 1);
        await cluster.CrashAsync(1);
        await cluster.UntilAsync(image => image.Brokers[new BrokerId(1)].IsFenced);
        await CreateAsync(cluster, "v", 1);
        await ProduceAsync(cluster, "t", "second");
        Assert.Equal(["first", "second"], await ReadAsync(cluster, "t"));
        Assert.Equal(["t", "u", "v"], cluster[3].Host.Metadata.Current.Topics.Keys.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(24 * 60)]
    [InlineData(-30)]
    public async Task A_clock_that_jumps_fences_no_broker_and_loses_no_record(int minutes)
    {
        await using var cluster = await BrokerCluster.StartAsync(3, BrokerCluster.NoBrokerCrashes);
        await CreateAsync(cluster, "t", 3);
        await ProduceAsync(cluster, "t", "before");
        var before = cluster[1].Host.Metadata.Current;
        for (var id = 1; id <= 3; id++)
        {
            cluster.TimeOf(id).Ahead = TimeSpan.FromMinutes(minutes);
            await ProduceAsync(cluster, "t", $"with {id}");
        }
        for (var id = 1; id <= 3; id++) cluster.TimeOf(id).Ahead = TimeSpan.Zero;
        await ProduceAsync(cluster, "t", "after");
        await CreateAsync(cluster, "u", 1);
        Assert.Equal(["before", "with 1", "with 2", "with 3", "after"], await ReadAsync(cluster, "t"));
        var now = cluster[1].Host.Metadata.Current;
        Assert.Equal(Shown(before, "t"), Shown(now, "t"));
        Assert.All(now.Brokers.Values, b => Assert.True(b.IsActive));
        for (var id = 1; id <= 3; id++) Assert.False(cluster.LogOf(id).Has("is unreachable; fencing it"));
    }

    /// <summary>As in Kafka, records with a timestamp in the future (message.timestamp.after.max.ms) are refused.</summary>
    [Fact]
    public async Task A_broker_whose_clock_is_far_behind_refuses_records_until_it_is_corrected()
    {
        await using var cluster = await BrokerCluster.StartAsync(1);
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await client.CreateAsync("t", 1);
        cluster.TimeOf(1).Ahead = TimeSpan.FromHours(-24);
        Assert.Equal(ErrorCode.InvalidTimestamp, await client.ErrorOfProduceAsync("t", 0, TestBatch.Of("too early")));
        cluster.TimeOf(1).Ahead = TimeSpan.Zero;
        Assert.Equal(0, await client.ProduceAsync("t", 0, "in time"));
        Assert.False(cluster.LogOf(1).Has("is unreachable; fencing it"));
    }

    [Fact]
    public async Task Requests_that_need_dead_or_unknown_brokers_are_refused_with_the_cause()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await CreateAsync(cluster, "t", 2);
        var home = cluster[1].Host.Metadata.Current.Topic("t")!.Partitions[0];
        var spare = Enumerable.Range(1, 3).Single(id => !home.Replicas.Contains(new BrokerId(id)));
        var dead = cluster[1].Host.Metadata.Current.Brokers[new BrokerId(spare)];
        await cluster.CrashAsync(spare);
        await cluster.UntilAsync(image => image.Brokers[new BrokerId(spare)].IsFenced);
        using var client = await TestKafkaClient.ConnectAsync(cluster[home.Leader.Value]);

        var tooMany = await client.TryCreateAsync(new() { Name = "u", NumPartitions = 1, ReplicationFactor = 3 });
        Assert.Equal(ErrorCode.InvalidReplicationFactor, tooMany.ErrorCode); // 38
        Assert.Contains("3 exceeds the number of available brokers (2)", tooMany.ErrorMessage!, StringComparison.Ordinal);
        var moved = await MoveAsync(client, "t", home.Leader, new(9));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, moved.ErrorCode); // 39
        Assert.Contains("Broker 9", moved.ErrorMessage, StringComparison.Ordinal);
        var stale = await AskAsync<ControllerCommand.ChangeBroker.Answer>(
            cluster, new ControllerCommand.ChangeBroker(dead.Id, dead.Epoch - 1, BrokerChange.Unfence));
        Assert.Equal(ErrorCode.StaleBrokerEpoch, stale.Result.Error); // 77
        // A late request of the dead broker has an outdated broker epoch.
        var id = cluster[home.Leader.Value].Host.Metadata.Current.Topic("t")!.Id;
        var fromDead = await AskAsync<ControllerCommand.AlterPartition.Answer>(cluster, new ControllerCommand.AlterPartition(
            dead.Id, dead.Epoch, [new(id, 0, home.LeaderEpoch, home.PartitionEpoch, [new(dead.Id, dead.Epoch)])]));
        Assert.Equal(ErrorCode.StaleBrokerEpoch, fromDead.Error);
        var unknown = await AskAsync<ControllerCommand.UnregisterBroker.Answer>(
            cluster, new ControllerCommand.UnregisterBroker(new(9)));
        Assert.Equal(ErrorCode.BrokerIdNotRegistered, unknown.Result.Error);
        var metadata = await client.AskAsync(new MetadataRequest());
        Assert.DoesNotContain(metadata.Brokers, b => b.NodeId.Value == spare);
        foreach (var line in new[]
        {
            "(creation of topic u): InvalidReplicationFactor. Replication factor 3",
            "(reassignment of t-0): InvalidReplicaAssignment. Broker 9 does not exist",
            "(broker update): StaleBrokerEpoch.",
            "(ISR change): StaleBrokerEpoch",
            "(removal of a broker): BrokerIdNotRegistered. Broker 9 does not exist",
        }) await LogLines.UntilAnyAsync(Enumerable.Range(1, 3).Select(cluster.LogOf), line);

        await cluster.StartOneAsync(spare).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers.Values.All(b => b.IsActive));
        Assert.Equal(ErrorCode.None, (await MoveAsync(client, "t", home.Leader, new(spare))).ErrorCode);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions[0] is { IsMoving: false, Isr.Length: 2 } p
            && p.Replicas.Contains(new(spare)));
    }

    /// <summary>A client with a newer epoch retries, one with an older epoch asks for metadata.</summary>
    [Fact]
    public async Task Another_leader_epoch_than_that_of_the_broker_is_refused_as_unknown_or_fenced()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await CreateAsync(cluster, "t", 3);
        var first = cluster[1].Host.Metadata.Current.Topic("t")!.Partitions[0];
        await cluster.CrashAsync(first.Leader.Value);
        await cluster.UntilAsync(
            image => image.Topic("t")!.Partitions[0] is var p && !p.Leader.IsNone && p.Leader != first.Leader);
        var now = cluster.Running.First().Host.Metadata.Current.Topic("t")!.Partitions[0];
        using var client = await TestKafkaClient.ConnectAsync(cluster[now.Leader.Value]);
        await client.ProduceAsync("t", 0, "x");
        Assert.Equal(ErrorCode.FencedLeaderEpoch, await client.ErrorOfFetchAsync("t", 0, first.LeaderEpoch)); // 74
        Assert.Equal(ErrorCode.UnknownLeaderEpoch, await client.ErrorOfFetchAsync("t", 0, now.LeaderEpoch.Next())); // 75
        Assert.Equal(ErrorCode.None, await client.ErrorOfFetchAsync("t", 0, now.LeaderEpoch));
        Assert.Equal(ErrorCode.FencedLeaderEpoch, (await client.TryOffsetAsync("t", 0, -1, first.LeaderEpoch)).ErrorCode);
        var future = await client.EndOfEpochAsync("t", 0, now.LeaderEpoch.Next(), new(0));
        Assert.Equal(ErrorCode.UnknownLeaderEpoch, future.ErrorCode);
        var follower = cluster.Running.First(b => b.Host != cluster[now.Leader.Value].Host);
        using var elsewhere = await TestKafkaClient.ConnectAsync(follower);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await elsewhere.ErrorOfProduceAsync("t", 0, TestBatch.Of("y"))); // 6
    }

    [Fact]
    public async Task The_first_start_waits_for_all_voters()
    {
        await using var cluster = new BrokerCluster(3, voters: 3, ("broker.session.timeout.ms", "2500"));
        var one = cluster.StartOneAsync(1);
        await cluster.LogOf(1).UntilAsync("[2, 3] are not responding");
        Assert.False(one.IsCompleted);
        var two = cluster.StartOneAsync(2);
        await cluster.LogOf(1).UntilAsync("No controller was elected");
        await cluster.LogOf(1).UntilAsync("1 has an empty disk; 2 has an empty disk; 3 is not responding");
        Assert.False(one.IsCompleted || two.IsCompleted);
        await Task.WhenAll(cluster.StartOneAsync(3), one, two).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 3);
    }

    /// <summary>The simulation's regressions show that the two Akka clusters become one later.</summary>
    [Fact]
    public async Task Brokers_in_two_Akka_clusters_are_one_cluster_of_brokers()
    {
        await using var cluster = new BrokerCluster(3, voters: 3, ("akka.extensions", $"[\"{typeof(OwnCluster).AssemblyQualifiedName}\"]"));
        await Task.WhenAll(ThreeBrokers.Ids.Select(cluster.StartOneAsync)).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 3);
        await CreateAsync(cluster, "t", 3);
        await ProduceAsync(cluster, "t", "one");
        Assert.Single(cluster.Running.Select(b => b.Host.Metadata.Current.ClusterId).Distinct());
    }

    /// <summary>Makes a node start its own cluster.</summary>
    private sealed class OwnCluster : ExtensionIdProvider<OwnCluster>, IExtension
    {
        public override OwnCluster CreateExtension(ExtendedActorSystem system)
        {
            var cluster = Akka.Cluster.Cluster.Get(system);
            cluster.Join(cluster.SelfAddress);
            return this;
        }
    }

    private static string Shown(MetadataImage image, string topic)
    {
        var partition = image.Topic(topic)!.Partitions[0];
        return $"{partition.Leader} {partition.LeaderEpoch} {string.Join(",", partition.Isr)}";
    }

    private static async Task CreateAsync(BrokerCluster cluster, string topic, short replicas)
    {
        using var client = await TestKafkaClient.ConnectAsync(cluster.Running.First());
        CreateTopicsRequest.Config[] configs = replicas > 1 ? [new(MinInSync.Item1, MinInSync.Item2)] : [];
        var made = await client.TryCreateAsync(
            new() { Name = topic, NumPartitions = 1, ReplicationFactor = replicas, Configs = configs });
        Assert.Equal((ErrorCode.None, null), (made.ErrorCode, made.ErrorMessage));
        await cluster.UntilAsync(image => image.Topic(topic) is not null);
    }

    private static async Task ProduceAsync(BrokerCluster cluster, string topic, string value)
    {
        using var client = await LeaderAsync(cluster, topic);
        await client.ProduceAsync(topic, 0, value);
    }

    private static async Task<List<string?>> ReadAsync(BrokerCluster cluster, string topic)
    {
        using var client = await LeaderAsync(cluster, topic);
        return await client.ReadValuesAsync(topic, 0);
    }

    private static async Task<TestKafkaClient> LeaderAsync(BrokerCluster cluster, string topic)
    {
        await cluster.UntilAsync(image => !image.Topic(topic)!.Partitions[0].Leader.IsNone);
        var leader = cluster.Running.First().Host.Metadata.Current.Topic(topic)!.Partitions[0].Leader;
        return await TestKafkaClient.ConnectAsync(cluster[leader.Value]);
    }

    private static async Task<AlterPartitionReassignmentsResponse.Partition> MoveAsync(
        TestKafkaClient client, string topic, params BrokerId[] replicas) => (await client.AskAsync(
            new AlterPartitionReassignmentsRequest([new(topic, [new(0, replicas)])], TimeoutMs: 30_000))).Topics[0].Partitions[0];

    private static Task<TResponse> AskAsync<TResponse>(BrokerCluster cluster, ControllerCommand command)
        where TResponse : ControllerResponse => cluster.Running.First().Host.Controller.AskAsync<TResponse>(command, Timeout);

    private static IEnumerable<string> FilesIn(InMemoryFileSystem disk, string folder) =>
        disk.List(folder).OrderBy(entry => entry.Name, StringComparer.Ordinal).SelectMany(entry =>
        {
            var path = Path.Combine(folder, entry.Name);
            if (entry.IsDirectory) return FilesIn(disk, path);
            // Each start raises the revision of a superblock.
            var isSuperblock = entry.Name.StartsWith(Superblock.FileName, StringComparison.Ordinal);
            var content = isSuperblock ? Superblock.FileIn(disk, folder).Read() : WholeFile.Read(disk, path);
            return [$"{path}: {Convert.ToHexString(content ?? [])}"];
        });
}
