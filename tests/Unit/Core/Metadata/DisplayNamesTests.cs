using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Metadata;

public sealed class DisplayNamesTests
{
    [Theory]
    [InlineData("/", "orders", "orders")]
    [InlineData("/", "Shop:Shipping", "Shop:Shipping")]
    [InlineData("shop", "Shop:Shipping", "Shop:Shipping (vhost shop)")]
    [InlineData("/", "__consumer_offsets", "__consumer_offsets (vhost /)")]
    public void A_queue_is_shown_by_its_label(string host, string label, string expected) => Assert.Equal(expected, Of(host, label));

    [Fact]
    public void No_label_gets_the_display_name_of_another_queue_or_of_a_topic()
    {
        string[] texts = ["/", "a", "a:", "a--a", "a (vhost a)", "a (vhost", "(vhost a", "a) (vhost a", "a)", "__delay_a:", new('a', 200)];
        var queues = texts.SelectMany(_ => texts, (host, label) => (Name: QueueNames.Of(host, label), Shown: Of(host, label))).ToList();
        Assert.Distinct(queues.Select(queue => queue.Shown));
        Assert.All(queues.Where(queue => TopicNames.IsLegal(queue.Shown)), queue => Assert.Equal(queue.Name, queue.Shown));
        Assert.DoesNotContain(queues, queue => queue.Shown.StartsWith(ExchangeImage.DelayPrefix, StringComparison.Ordinal));
    }

    private static string Of(string host, string label) => DisplayNames.Of(QueueNames.Of(host, label), host, label);
}
