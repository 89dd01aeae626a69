using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Controller;

public class TopicRulesTests
{
    [Fact]
    public void One_request_can_create_a_limited_number_of_partitions()
    {
        var cluster = Clusters.Of(3);
        var answer = (ControllerCommand.CreateTopics.Answer)cluster.Do(new ControllerCommand.CreateTopics(
            [.. Enumerable.Range(1, 3).Select(i => NewTopic.Named($"t{i}", new TopicId((UInt128)(100 + i)), 4000, 3))]));
        Assert.Equal(
            [ErrorCode.None, ErrorCode.None, ErrorCode.PolicyViolation], answer.Topics.Select(t => t.Result.Error));
        Assert.Null(cluster.Image.Topic("t3"));
    }

    [Fact]
    public void One_request_can_add_a_limited_number_of_partitions()
    {
        var cluster = Clusters.Of(1);
        string[] topics = ["a", "b", "c"];
        foreach (var topic in topics) cluster.Create(topic);
        var answer = (ControllerCommand.CreatePartitions.Answer)cluster.Do(
            new ControllerCommand.CreatePartitions(
                [.. topics.Select(topic => new MorePartitions(topic, 6000, default))], ValidateOnly: true));
        Assert.Equal([ErrorCode.None, ErrorCode.PolicyViolation, ErrorCode.PolicyViolation], answer.Topics.Select(t => t.Result.Error));
    }

    [Theory]
    [InlineData("", ErrorCode.InvalidTopicException)]
    [InlineData(".", ErrorCode.InvalidTopicException)]
    [InlineData("..", ErrorCode.InvalidTopicException)]
    [InlineData("a/b", ErrorCode.InvalidTopicException)]
    [InlineData("../up", ErrorCode.InvalidTopicException)]
    [InlineData("a\0b", ErrorCode.InvalidTopicException)]
    [InlineData("ü", ErrorCode.InvalidTopicException)]
    [InlineData("a b", ErrorCode.InvalidTopicException)]
    [InlineData("...", ErrorCode.None)]
    [InlineData("Orders_2.eu-west", ErrorCode.None)]
    public void Names_are_letters_digits_dot_underscore_and_hyphen(string name, ErrorCode expected) =>
        Assert.Equal(expected, Clusters.Of(1).Create(name).Result.Error);

    [Fact]
    public void A_name_has_at_most_249_characters()
    {
        var cluster = Clusters.Of(1);
        Assert.Equal(ErrorCode.None, cluster.Create(new string('a', 249)).Result.Error);
        Assert.Equal(ErrorCode.InvalidTopicException, cluster.Create(new string('b', 250)).Result.Error);
    }

    [Fact]
    public void Names_that_differ_only_in_dot_and_underscore_collide()
    {
        var cluster = Clusters.Of(1);
        cluster.Create("a.b_c");
        var refused = cluster.Create("a_b.c").Result;
        Assert.Equal(ErrorCode.InvalidTopicException, refused.Error);
        Assert.Contains("a.b_c", refused.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.None, cluster.Create("a-b-c").Result.Error);
    }

    [Fact]
    public void A_topic_gets_the_brokers_defaults_if_the_request_names_no_numbers()
    {
        var cluster =
            Clusters.Of(3) with { Policy = Clusters.DefaultPolicy with { NumPartitions = 4, DefaultReplicationFactor = 2 } };
        var topic = cluster.Create("t").Topic!;
        Assert.Equal(4, topic.Partitions.Length);
        Assert.Equal(2, topic.ReplicationFactor);
    }

    [Theory]
    [InlineData(0, 1, ErrorCode.InvalidPartitions)]
    [InlineData(-2, 1, ErrorCode.InvalidPartitions)]
    [InlineData(int.MaxValue, 1, ErrorCode.InvalidPartitions)]
    [InlineData(1, 0, ErrorCode.InvalidReplicationFactor)]
    [InlineData(1, -2, ErrorCode.InvalidReplicationFactor)]
    [InlineData(1, 4, ErrorCode.InvalidReplicationFactor)]
    [InlineData(1, 3, ErrorCode.None)]
    public void Impossible_numbers_of_partitions_and_replicas_are_refused(int partitions, int replicas, ErrorCode expected)
    {
        var cluster = Clusters.Of(3);
        var before = cluster.Image.Version;
        Assert.Equal(expected, cluster.Create("t", partitions, replicas).Result.Error);
        if (expected != ErrorCode.None) Assert.Equal(before, cluster.Image.Version);
    }

    [Fact]
    public void A_topic_exists_once()
    {
        var cluster = Clusters.Of(1);
        cluster.Create("t");
        Assert.Equal(ErrorCode.TopicAlreadyExists, cluster.Create("t").Result.Error);
    }

    /// <summary>The controller failed before it answered, and the sender repeats the command to the next one.</summary>
    [Fact]
    public void A_repeated_command_finds_the_topic_that_it_has_created()
    {
        var cluster = Clusters.Of(1);
        var topic = cluster.New("t", 2);
        var created = cluster.Create(topic);
        var events = cluster.Events.Count;
        Assert.Equal(created, cluster.Create(topic));
        Assert.Equal(events, cluster.Events.Count);
    }

    [Fact]
    public void A_topic_that_a_request_names_twice_is_not_created()
    {
        var cluster = Clusters.Of(1);
        var answer = (ControllerCommand.CreateTopics.Answer)cluster.Do(
            new ControllerCommand.CreateTopics([cluster.New("t"), cluster.New("u"), cluster.New("t")]));
        Assert.Equal(
            [ErrorCode.InvalidRequest, ErrorCode.None, ErrorCode.InvalidRequest], answer.Topics.Select(t => t.Result.Error));
        Assert.Equal("u", Assert.Single(cluster.Image.Topics.Keys));
    }

    [Fact]
    public void Validation_gives_the_same_answer_and_changes_nothing()
    {
        var cluster = Clusters.Of(2);
        var answer = (ControllerCommand.CreateTopics.Answer)cluster.Do(
            new ControllerCommand.CreateTopics([cluster.New("t", 3, 2), cluster.New("u", 0)], ValidateOnly: true));
        Assert.Equal(3, answer.Topics[0].Topic!.Partitions.Length);
        Assert.Equal(ErrorCode.InvalidPartitions, answer.Topics[1].Result.Error);
        Assert.Empty(cluster.Image.Topics);
    }

    [Fact]
    public void A_request_may_name_the_replicas()
    {
        var cluster = Clusters.Of(3);
        var topic = cluster.Create(cluster.New("t") with { Assignment = Assign([2, 0], [1, 2]) }).Topic!;
        Assert.Equal([new BrokerId(2), new BrokerId(1)], topic.Partitions.Select(p => p.Leader));
        Assert.Equal([new BrokerId(2), new BrokerId(0)], topic.Partitions[0].Isr.AsEnumerable());
    }

    public static TheoryData<int[][]> BadAssignments => new() { { [[9]] }, { [[0, 0]] }, { [[0, 1], [1]] }, { [[]] } };

    [Theory]
    [MemberData(nameof(BadAssignments))]
    public void Named_replicas_must_be_different_brokers_and_equally_many_in_each_partition(int[][] partitions)
    {
        var cluster = Clusters.Of(3);
        Assert.Equal(
            ErrorCode.InvalidReplicaAssignment,
            cluster.Create(cluster.New("t") with { Assignment = Assign(partitions) }).Result.Error);
    }

    [Fact]
    public void An_assignment_must_have_no_gap_and_no_number_of_partitions()
    {
        var cluster = Clusters.Of(1);
        var gap = ImmutableSortedDictionary<int, ImmutableArray<BrokerId>>.Empty.Add(1, [new BrokerId(0)]);
        Assert.Equal(
            ErrorCode.InvalidReplicaAssignment, cluster.Create(cluster.New("t") with { Assignment = gap }).Result.Error);
        Assert.Equal(
            ErrorCode.InvalidRequest, cluster.Create(cluster.New("t", 1) with { Assignment = Assign([0]) }).Result.Error);
    }

    [Fact]
    public void Configs_of_a_new_topic_are_checked_and_stored()
    {
        var cluster = Clusters.Of(1);
        Assert.Equal(
            ErrorCode.InvalidConfig,
            cluster.Create("a", configs: new KeyValuePair<string, string?>("no.such.key", "1")).Result.Error);
        Assert.Equal(
            ErrorCode.InvalidConfig,
            cluster.Create("a", configs: new KeyValuePair<string, string?>("retention.ms", null)).Result.Error);
        var refused = cluster.Create("a", configs: new KeyValuePair<string, string?>("retention.ms", "soon")).Result;
        Assert.Equal(ErrorCode.InvalidConfig, refused.Error);
        Assert.Equal(
            "Invalid value 'soon' for 'retention.ms'. Expected a 64-bit integer, at least -1.", refused.Message);
        Assert.Empty(cluster.Image.Topics);

        cluster.Create("a", configs: new KeyValuePair<string, string?>("retention.ms", "1000"));
        Assert.Equal("1000", cluster.Image.ConfigsOf(ConfigResource.Topic("a"))["retention.ms"]);
    }

    [Fact]
    public void A_topic_is_deleted_by_name_or_id_with_its_configs()
    {
        var cluster = Clusters.Of(1);
        var a = cluster.Create("a", configs: new KeyValuePair<string, string?>("retention.ms", "1000")).Topic!;
        var b = cluster.Create("b").Topic!;
        Assert.Equal(a, cluster.Delete("a").Topic);
        var answer = (ControllerCommand.DeleteTopics.Answer)cluster.Do(
            new ControllerCommand.DeleteTopics(
                [new TopicRef(null, b.Id), new TopicRef(null, b.Id), new TopicRef("a", TopicId.None)]));
        Assert.Equal(
            [ErrorCode.None, ErrorCode.UnknownTopicId, ErrorCode.UnknownTopicOrPartition],
            answer.Topics.Select(t => t.Result.Error));
        Assert.Equal("b", answer.Topics[0].Name);
        Assert.Empty(cluster.Image.Topics);
        Assert.Empty(cluster.Image.TopicsById);
        Assert.Empty(cluster.Image.Configs);
    }

    [Fact]
    public void A_topic_that_is_created_again_has_another_id()
    {
        var cluster = Clusters.Of(1);
        var first = cluster.Create("a").Id;
        cluster.Delete("a");
        Assert.NotEqual(first, cluster.Create("a").Id);
    }

    [Fact]
    public void A_topic_that_is_created_again_begins_above_the_highest_leader_epoch_of_its_name()
    {
        var cluster = Clusters.Of(2);
        cluster.CreateOn("a", 0, 1);
        Assert.Equal(Epoch.Zero, cluster.Partition("a").LeaderEpoch);
        cluster.Change(0, BrokerChange.Fence);
        var last = cluster.Partition("a").LeaderEpoch;
        Assert.Equal(new Epoch(1), last);
        cluster.Delete("a");
        cluster.CreateOn("a", 1);
        Assert.Equal(last.Next(), cluster.Partition("a").LeaderEpoch);
        cluster.Grow("a", 2); // The deleted topic may have had that partition too.
        Assert.Equal(last.Next(), cluster.Partition("a", 1).LeaderEpoch);
        cluster.Delete("a");
        cluster.Create("a");
        Assert.Equal(last.Next().Next(), cluster.Partition("a").LeaderEpoch);
    }

    [Fact]
    public void Internal_topics_can_not_be_deleted_and_others_only_if_that_is_enabled()
    {
        var cluster = Clusters.Of(1);
        cluster.Create(TopicImage.ConsumerOffsets, 50);
        Assert.Equal(ErrorCode.InvalidTopicException, cluster.Delete(TopicImage.ConsumerOffsets).Result.Error);

        cluster = Clusters.Of(1) with { Policy = Clusters.DefaultPolicy with { DeleteTopicEnabled = false } };
        cluster.Create("a");
        Assert.Equal(ErrorCode.TopicDeletionDisabled, cluster.Delete("a").Result.Error);
        Assert.NotNull(cluster.Image.Topic("a"));
    }

    private static ImmutableSortedDictionary<int, ImmutableArray<BrokerId>> Assign(params int[][] partitions) =>
        partitions.Select((replicas, i) => (i, replicas))
            .ToImmutableSortedDictionary(p => p.i, p => p.replicas.Select(r => new BrokerId(r)).ToImmutableArray());
}
