using ActorBroker.Client;
using ActorBroker.Tests.Interop.Processes;
using ActorBroker.Tests.Support.StreamsProgram;

namespace ActorBroker.Tests.Interop;

/// <summary>ActorBroker.Streams and Streamiz read the same random records, and must have the same results.</summary>
/// <remarks>The windows are a minute long with a grace of 30 s, as <c>Support/StreamsProgram/Job</c> says.</remarks>
public sealed class StreamizTests(StreamizTests.Run run) : IClassFixture<StreamizTests.Run>
{
    /// <summary>An engine may combine the updates of a key within a transaction, so only the last values are compared.</summary>
    [Theory]
    [InlineData("count", false)]
    [InlineData("aggregate", false)]
    [InlineData("tumbling", true)]
    [InlineData("hopping", true)]
    public async Task An_aggregation_has_the_same_last_values(string output, bool isWindowed)
    {
        var expected = await run.Streamiz.NumbersAsync(output, isWindowed);
        Assert.True(expected.Count >= Run.Keys);
        // Some records must be too late, or the test would not check the grace.
        if (output == "tumbling") Assert.InRange(expected.Values.Sum(), Run.Events / 2, Run.Events - 100);
        var actual = await run.Ours.NumbersAsync(output, isWindowed);
        Assert.Equal(expected.OrderBy(result => result.Key), actual.OrderBy(result => result.Key));
    }

    [Theory]
    [InlineData("table-join")]
    [InlineData("stream-join")]
    public async Task A_join_has_the_same_pairs(string output)
    {
        var expected = await run.Streamiz.TextsAsync(output);
        Assert.True(expected.Count > 100, $"The input gives only {expected.Count} pairs");
        Assert.Equal(expected.Order(), (await run.Ours.TextsAsync(output)).Order());
    }

    /// <summary>If a record finds a newer partner, Streamiz 1.8.2 stores the record with the partner's time, and later joins it by that
    /// wrong time. So the engines differ here, and each is compared with a model.</summary>
    [Fact]
    public async Task A_join_of_disordered_streams_has_exactly_the_pairs_within_its_window()
    {
        Assert.Equal(Pairs(movesRecords: false), (await run.Ours.TextsAsync("disordered-join")).Order());
        Assert.Equal(Pairs(movesRecords: true), (await run.Streamiz.TextsAsync("disordered-join")).Order());

        IEnumerable<string> Pairs(bool movesRecords)
        {
            var stored = new List<Record<string>>();
            var pairs = new List<string>();
            foreach (var record in run.Sent.Where(record => record.Topic.StartsWith("disordered-join", StringComparison.Ordinal)))
            {
                var partners = stored.FindAll(other => other.Topic != record.Topic && other.Key == record.Key
                    && (other.Timestamp - record.Timestamp)!.Value.Duration() <= TimeSpan.FromSeconds(10));
                pairs.AddRange(partners.Select(other => record.Topic == "disordered-join"
                    ? $"{record.Key} {record.Value}+{other.Value}"
                    : $"{record.Key} {other.Value}+{record.Value}"));
                stored.Add(movesRecords ? record with { Timestamp = partners.Append(record).Max(each => each.Timestamp) } : record);
            }
            return pairs.Order();
        }
    }

    /// <summary>Runs both engines once, for all tests of the class.</summary>
    public sealed class Run : IAsyncLifetime
    {
        public const int Keys = 12;
        public const int Events = 3000;
        private const int Rounds = 5;

        /// <summary>The start is a whole hour, so each run has the same windows, and is recent, so retention deletes nothing.</summary>
        private static readonly DateTimeOffset Start = new(DateTime.UtcNow.Date.AddDays(-1));

        private static readonly string[] Aggregations = ["count", "aggregate", "tumbling", "hopping"];
        private static readonly string[] Joins = ["table-join", "stream-join", "disordered-join"];

        private readonly TempFolder _folder = new();
        private readonly Random _random = new(17);
        private BrokerProcess? _broker;
        private ActorBrokerClient? _client;

        internal List<Record<string>> Sent { get; } = [];

        internal EngineProcess Ours { get; private set; } = null!;

        internal EngineProcess Streamiz { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            _broker = await BrokerProcess.StartAsync(_folder["data"], "group.initial.rebalance.delay.ms=0");
            _client = await ActorBrokerClient.ConnectAsync(_broker.Bootstrap);
            string[] operators = [.. Aggregations, .. Joins];
            // Streamiz does not create the topics of its results.
            string[] topics = [.. operators, .. Joins.Select(name => $"{name}-other"), .. operators.Select(name => $"streamiz-{name}")];
            await Task.WhenAll(topics.Select(topic => _client.Admin.CreateTopicAsync(topic, new() { Partitions = 2 })));
            Ours = new(_client, _broker.Bootstrap, EngineProcess.Ours, string.Join(',', operators), "ours", commitMs: 100);
            Streamiz = new(_client, _broker.Bootstrap, EngineProcess.Streamiz, string.Join(',', operators), "streamiz", commitMs: 100);

            // Whole seconds put many records exactly on the limits of windows and of the grace.
            await Task.WhenAll(Aggregations.Select(name =>
                SendAsync(name, Events, number => (number / 4) - _random.Next(_random.Next(4) == 0 ? 150 : 10))));

            // The order between two topics depends on the fetches of an engine, so each topic waits until the other topic is processed.
            // No record of a join is late, because Streamiz expires these records only by whole segments.
            for (var round = 0; round < Rounds; round++)
            {
                await Task.WhenAll(
                    SendAsync("table-join-other", 6, number => number, deletes: true),
                    SendAsync("stream-join", 60, _ => (round * 16) + _random.Next(9)),
                    SendAsync("disordered-join", 60, _ => (round * 15) + _random.Next(30)));
                await Task.WhenAll(
                    SendAsync("table-join", 60, _ => (round * 15) + _random.Next(30)),
                    SendAsync("stream-join-other", 60, _ => (round * 16) + 8 + _random.Next(9)),
                    SendAsync("disordered-join-other", 60, _ => (round * 15) + _random.Next(30)));
            }
        }

        public async Task DisposeAsync()
        {
            foreach (var part in new IAsyncDisposable?[] { Ours, Streamiz, _client, _broker })
                if (part is not null) await part.DisposeAsync();
            _folder.Dispose();
        }

        /// <summary>Sends records with random keys, and waits until both engines have committed them.</summary>
        /// <param name="second">The time of the topic's record with this number.</param>
        private async Task SendAsync(string topic, int count, Func<int, int> second, bool deletes = false)
        {
            var first = Sent.Count(record => record.Topic == topic);
            // All records are created before the first await, so that the seed alone decides them.
            var records = Enumerable.Range(first, count).Select(number =>
                new Record<string>(topic, $"key-{_random.Next(Keys)}", deletes && _random.Next(4) == 0 ? null : $"{number}")
                {
                    Timestamp = Start.AddSeconds(second(number)),
                }).ToList();
            Sent.AddRange(records);
            var producer = _client!.CreateProducer<string>();
            await Task.WhenAll(records.Select(record => producer.SendAsync(record)));
            await Task.WhenAll(Ours.CommittedAsync(topic, first + count), Streamiz.CommittedAsync(topic, first + count));
        }
    }
}
