using System.Collections.Concurrent;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Server.Web.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Unit.Server.Web.Metrics;

public sealed class PartitionEndsTests
{
    [Fact]
    public async Task A_leader_that_does_not_answer_is_counted_each_time_and_logged_once()
    {
        var metadata = new MetadataCache();
        var topic = new TopicImage("orders", new TopicId(1), [PartitionImage.New(0, [new BrokerId(7)])]);
        metadata.Publish(MetadataImage.Empty.Apply(new MetadataEvent.TopicCreated(topic)));
        await using var client = new KafkaClient(new([new HostAndPort("127.0.0.1", Ports.Free())]));
        var (time, log) = (new FakeTimeProvider(), new Lines());
        var errors = new ScrapeErrors(time, log, CancellationToken.None);
        var ends = new PartitionEnds(new BrokerId(0), () => new LocalReplicas { Metadata = metadata }, client, errors);
        for (var scrape = 1; scrape <= 3; scrape++)
        {
            Assert.Empty(await ends.FindAsync([new("orders", 0)], CancellationToken.None));
            Assert.Equal(scrape, errors.Count);
            time.Advance(TimeSpan.FromSeconds(15));
        }
        Assert.Contains("broker 7 does not answer", Assert.Single(log), StringComparison.Ordinal);
    }

    private sealed class Lines : ConcurrentQueue<string>, ILogger
    {
        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Enqueue(formatter(state, exception));

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;
    }
}
