using ActorBroker.Core.Groups.Consumers;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

public class TopicPatternsTests
{
    private readonly TopicPatterns _patterns = new();

    [Theory]
    [InlineData("a.*", "ab,abc")]
    [InlineData("b", "")]
    [InlineData("ab|c", "ab,c")]
    [InlineData(".*", "ab,abc,c")]
    public void An_expression_matches_whole_names_of_topics_that_are_not_internal(string expression, string topics)
    {
        var image = ImageOf("ab", "abc", "c", TopicImage.ConsumerOffsets);
        Assert.True(_patterns.TryAdd(expression, image, out _));
        Assert.Equal(topics, string.Join(",", _patterns.Match(expression, image).Order()));
    }

    [Fact]
    public void New_and_deleted_topics_change_the_result()
    {
        Assert.True(_patterns.TryAdd("a.*", ImageOf("a1", "b"), out _));
        Assert.Equal(["a1", "a2"], _patterns.Match("a.*", ImageOf("a1", "a2", "b")).Order());
        Assert.Equal(["a2"], _patterns.Match("a.*", ImageOf("a2")));
    }

    [Theory]
    [InlineData("(")]
    [InlineData("a)|(?:b")]
    [InlineData(@"(a)\1")]
    [InlineData("(?=a)")]
    [InlineData("(a{1000}){1000}")]
    [InlineData("((a{1,100}){1,100}){1,100}")]
    [InlineData("(((){1000}){1000}){1000}")]
    [InlineData("((.*){100}){100}")]
    public void Expressions_that_are_invalid_or_cost_too_much_are_refused(string expression)
    {
        var random = new Random(1);
        string Name() => string.Concat(Enumerable.Range(0, 249).Select(_ => "abz-tm01"[random.Next(8)]));
        var image = ImageOf([.. Enumerable.Range(0, 100).Select(_ => Name())]);
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.False(_patterns.TryAdd(expression, image, out var error));
        Assert.InRange(error.Length, 1, 300);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 50 << 20);
    }

    [Fact]
    public void An_expression_of_32_KB_is_matched_or_refused_with_a_short_message()
    {
        var names = string.Join("|", Enumerable.Range(0, 5000).Select(i => $"t{i}"));
        Assert.Equal(["t1"], _patterns.Match(names, ImageOf("t1", "t5000")));
        Assert.False(_patterns.TryAdd(new string('(', 32_000), ImageOf("t1"), out var error));
        Assert.InRange(error.Length, 1, 300);
    }

    private static MetadataImage ImageOf(params string[] topics) => topics.Select((name, i) => (name, i)).Aggregate(
        MetadataImage.Empty, (image, topic) => image.Apply(new MetadataEvent.TopicCreated(
            new TopicImage(topic.name, new TopicId((UInt128)(topic.i + 1)), [PartitionImage.New(0, [new BrokerId(1)])]))));
}
