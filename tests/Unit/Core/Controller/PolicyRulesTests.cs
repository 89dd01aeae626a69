using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class PolicyRulesTests
{
    private readonly Clusters _cluster = Clusters.Of(1);

    [Fact]
    public void The_matching_policy_with_the_highest_priority_applies_to_existing_and_new_queues()
    {
        _cluster.Do(AnyRoutes.Queue("jobs"));
        Set("all", "", """{"max-length":5,"message-ttl":7}""");
        Set("jobs", "^job", """{"max-length":9}""", priority: 1);
        _cluster.Do(AnyRoutes.Queue("mails", home: 0));
        Assert.Equal((new QueueSettings(MaxLength: 9), 5), (SettingsOf("jobs"), SettingsOf("mails").MaxLength));
        Assert.Equal(_cluster.Image.Queues, ClusterSnapshot.Of(_cluster.State).Restore().Image.Queues);

        _cluster.Do(new ChangePolicy("/", "jobs", null));
        Assert.Equal(5, SettingsOf("jobs").MaxLength);
        _cluster.Do(new ChangePolicy("/", "all", null));
        Assert.Equal(new(), SettingsOf("jobs"));
    }

    [Fact]
    public void The_lower_limit_applies_and_otherwise_the_argument_wins()
    {
        var queue = AnyRoutes.Queue("q").Queue with
        {
            Settings = new(MessageTtlMs: 100, MaxLength: 3, DeadLetterExchange: "own"),
            Declaration = "x-overflow=drop-head",
        };
        _cluster.Do(new DeclareQueue(queue));
        Set("p", "q", """{"message-ttl":50,"max-length":4,"overflow":"reject-publish","dead-letter-exchange":"x","delivery-limit":2}""");
        Assert.Equal(queue.Settings with { MessageTtlMs = 50, DeliveryLimit = 2 }, SettingsOf("q"));
    }

    [Fact]
    public void A_quorum_queue_of_an_earlier_release_is_no_classic_queue()
    {
        _cluster.Do(new DeclareQueue(AnyRoutes.Queue("q").Queue with { Declaration = "x-queue-type=quorum" }));
        Set("classic", "q", """{"max-length":1}""", priority: 1, applyTo: "classic_queues");
        Set("quorum", "q", """{"max-length":2}""", applyTo: "quorum_queues");
        Assert.Equal(2, SettingsOf("q").MaxLength);
    }

    [Fact]
    public void The_overflow_of_a_policy_overrides_the_argument_of_a_quorum_queue()
    {
        _cluster.Do(new DeclareQueue(AnyRoutes.Queue("q").Queue with { Declaration = "x-queue-type=quorum&x-overflow=drop-head" }));
        Set("p", "q", """{"overflow":"reject-publish"}""");
        Assert.True(SettingsOf("q").RejectsPublish);
    }

    [Fact]
    public void A_queue_that_leaves_a_policy_never_has_its_new_definition()
    {
        _cluster.Do(AnyRoutes.Queue("a"));
        Set("p", "a", """{"max-length":1000}""");
        var image = _cluster.Image;
        var before = _cluster.Events.Count;
        Set("p", "b", """{"max-length":0}""");
        foreach (var change in _cluster.Events.Skip(before))
        {
            image = image.Apply(change);
            Assert.NotEqual(0, image.Queue("a")!.Settings.MaxLength);
        }
    }

    [Theory]
    [InlineData("ob", "all", true)]
    [InlineData("^ob", "all", false)]
    [InlineData(@"^(?!amq\.).*", "queues", true)]
    [InlineData("^(?!(x|j)o).*", "queues", false)]
    [InlineData("", "classic_queues", true)]
    [InlineData("", "quorum_queues", false)]
    [InlineData("", "exchanges", false)]
    public void A_pattern_is_searched_in_the_label(string pattern, string applyTo, bool matches)
    {
        _cluster.Do(AnyRoutes.Queue("jobs"));
        Assert.True(Set("p", pattern, """{"expires":1}""", applyTo: applyTo).IsOk);
        Assert.Equal(matches, SettingsOf("jobs").ExpiresMs == 1);
    }

    [Theory]
    [InlineData("a)|(b", """{"expires":1}""")]
    [InlineData("a(?=b)", """{"expires":1}""")]
    [InlineData("^(?!a)b|c", """{"expires":1}""")]
    [InlineData("", """{"expires":0}""")]
    [InlineData("", """{"expires":"1"}""")]
    [InlineData("", """{"expires":1,"expires":2}""")]
    [InlineData("", """{"federation-upstream-set":"all"}""")]
    [InlineData("", """{"overflow":"\ud800"}""")]
    [InlineData("", "{}")]
    [InlineData("", "[1]")]
    [InlineData("", "{")]
    public void An_invalid_or_unsupported_policy_is_rejected(string pattern, string definition)
    {
        Assert.Equal(ErrorCode.InvalidRequest, Set("p", pattern, definition).Error);
        Assert.Empty(_cluster.Image.Routes.Policies);
    }

    [Fact]
    public void A_pattern_is_compiled_once_and_its_uses_are_independent()
    {
        var policy = new PolicyImage("/", "p", @"^(?!amq\.)jobs\.[a-z]{1,20}$", "all", 0, "{}");
        var first = AllocatedBy(policy);
        Assert.InRange(AllocatedBy(policy), 0, first / 5);

        // The last position of one use must not count as reached in the next.
        Assert.True(PolicyPattern.Of(policy).IsMatch("jobs.eu"));
        Assert.False(PolicyPattern.Of(policy).IsMatch("jobs.42"));
        Assert.True(PolicyPattern.Of(policy with { Pattern = "42" }).IsMatch("jobs.42"));

        static long AllocatedBy(PolicyImage policy)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            PolicyPattern.Of(policy);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private QueueSettings SettingsOf(string queue) => _cluster.Image.Queue(queue)!.Settings;

    private ApiResult Set(string name, string pattern, string definition, int priority = 0, string applyTo = "all") =>
        ((RoutesResponse)_cluster.Do(new ChangePolicy("/", name, new("/", name, pattern, applyTo, priority, definition)))).Result;
}
