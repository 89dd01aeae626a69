using System.Collections.Concurrent;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Web.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Unit.Server.Monitoring;

public sealed class LogRangesTests
{
    [Fact]
    public async Task A_leader_that_does_not_answer_is_counted_each_time_and_logged_once()
    {
        MetadataResponse.Topic[] topics = [new() { Name = "orders", Partitions = [new() { LeaderId = new(7) }] }];
        await using var client = new KafkaClient(new([new HostAndPort("127.0.0.1", Ports.Free())]));
        var time = new FakeTimeProvider();
        var log = new Lines();
        var errors = new ScrapeErrors(time, log, CancellationToken.None);
        var queries = new BrokerQueries(client, TimeSpan.FromMinutes(1), errors.Add);
        for (var scrape = 1; scrape <= 3; scrape++)
        {
            Assert.Empty((await LogRanges.ReadAsync(queries, topics, skipped: [], CancellationToken.None)).Known);
            Assert.Equal(scrape, errors.Count);
            time.Advance(TimeSpan.FromSeconds(15));
        }
        Assert.Contains("a request to broker 7 failed", Assert.Single(log), StringComparison.Ordinal);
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
