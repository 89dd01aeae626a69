using System.Text;
using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Broker.Kafka;

/// <summary>Produces and fetches over TCP, with real replicas.</summary>
public sealed class ProduceAndFetchTests : IAsyncLifetime
{
    private const string Topic = "orders";
    private static readonly TopicId Id = new(42);

    /// <summary>Longer than <see cref="RawClient"/> waits: a fetch that ends only after its maximum wait fails the test.</summary>
    private const int TenMinutesMs = 600_000;

    private readonly List<RawClient> _clients = [];
    private ReplicaBroker _broker = null!;
    private int _correlation;

    public async Task InitializeAsync()
    {
        _broker = new ReplicaBroker();
        await _broker.CreateAsync(Topic, Id, partitions: 3, LogConfig.Default with { RetentionMs = -1 });
    }

    public async Task DisposeAsync()
    {
        foreach (var client in _clients) client.Dispose();
        await _broker.DisposeAsync();
    }

    private async Task<RawClient> ConnectAsync()
    {
        var client = await RawClient.ConnectAsync(_broker.Listener.Address);
        lock (_clients) _clients.Add(client); // Some clients connect at the same time.
        return client;
    }

    private static byte[] Batch(string value, int records = 1, RecordBatchOptions? options = null)
    {
        using var builder = new RecordBatchBuilder(options);
        for (var i = 0; i < records; i++) builder.Append(1_000 + i, default, Encoding.UTF8.GetBytes(value));
        return builder.Build();
    }

    private async Task<TResponse> AskAsync<TRequest, TResponse>(RawClient client, TRequest request, short version)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        await client.SendAsync(RawClient.Request(TRequest.Key, version, ++_correlation, request));
        return await ReceiveAsync<TResponse>(client, TRequest.Key, version);
    }

    private static async Task<TResponse> ReceiveAsync<TResponse>(RawClient client, ApiKey key, short version)
        where TResponse : IWireValue<TResponse>
    {
        var bytes = await client.ReceiveAsync();
        Assert.NotEmpty(bytes);
        return Read(bytes);

        TResponse Read(byte[] frame)
        {
            var wire = new WireReader(frame.AsMemory());
            ResponseHeader.Read(ref wire, key, version);
            return TResponse.Read(ref wire, version);
        }
    }

    private static ProduceRequest ToProduce(short version, short acks, params (int Partition, byte[] Batch)[] batches) => new()
    {
        Acks = acks,
        TimeoutMs = 60_000,
        TopicData = [new(version < 13 ? Topic : "", version < 13 ? default : Id,
            [.. batches.Select(b => new ProduceRequest.Partition(b.Partition, b.Batch))])],
    };

    private async Task<ProduceResponse.Partition> ProduceAsync(
        RawClient client, byte[] batch, int partition = 0, short version = 9, short acks = -1) =>
        (await AskAsync<ProduceRequest, ProduceResponse>(
            client, ToProduce(version, acks, (partition, batch)), version)).Responses[0].PartitionResponses[0];

    private static FetchRequest ToFetch(short version, int maxWaitMs, int minBytes, int maxBytes,
        params (int Partition, long From, int MaxBytes)[] parts) => new()
        {
            MaxWaitMs = maxWaitMs,
            MinBytes = minBytes,
            MaxBytes = maxBytes,
            Topics =
        [
            new(version < 13 ? Topic : "", version < 13 ? default : Id,
                [.. parts.Select(p => new FetchRequest.Partition { Index = p.Partition, FetchOffset = new(p.From),
                    PartitionMaxBytes = p.MaxBytes })]),
        ],
        };

    private async Task<FetchResponse.Partition[]> FetchAsync(RawClient client, FetchRequest request, short version = 12) =>
        (await AskAsync<FetchRequest, FetchResponse>(client, request, version)).Responses[0].Partitions;

    private async Task<FetchResponse.Partition> FetchAsync(RawClient client, long from, int partition = 0, short version = 12) =>
        (await FetchAsync(client, ToFetch(version, 0, 1, int.MaxValue, (partition, from, 1 << 20)), version))[0];

    [Theory]
    [InlineData(3, 4)]
    [InlineData(7, 11)]
    [InlineData(9, 12)]
    [InlineData(12, 13)]
    [InlineData(13, 17)]
    public async Task Produced_batches_are_fetched_unchanged_with_their_offsets(short produceVersion, short fetchVersion)
    {
        var client = await ConnectAsync();
        for (var i = 0; i < 3; i++)
        {
            var produced = await ProduceAsync(client, Batch("value " + i, records: 4), version: produceVersion);
            Assert.Equal((ErrorCode.None, new Offset(4 * i), -1L),
                (produced.ErrorCode, produced.BaseOffset, produced.LogAppendTimeMs));
        }
        var fetched = await FetchAsync(client, 4, version: fetchVersion);
        Assert.Equal((ErrorCode.None, new Offset(12)), (fetched.Head.ErrorCode, fetched.Head.HighWatermark));
        var expected = Batch("value 1", records: 4).Concat(Batch("value 2", records: 4)).ToArray();
        RecordBatchPatch.AssignOffset(expected, new(4), Epoch.Zero);
        RecordBatchPatch.AssignOffset(expected.AsSpan(expected.Length / 2), new(8), Epoch.Zero);
        Assert.Equal(expected, fetched.Records.ToArray());
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(200_000, false)]
    [InlineData(1_000_000, false)]
    [InlineData(1, true)]
    [InlineData(200_000, true)]
    [InlineData(1_000_000, true)]
    public async Task Batches_of_any_size_are_fetched_completely(int bytes, bool fromRealFiles)
    {
        using var folder = new Hosting.TempFolder();
        if (fromRealFiles)
        {
            await _broker.DisposeAsync();
            _broker = new ReplicaBroker(Journal.Files.PhysicalFileSystem.Instance, folder.Path);
            await _broker.CreateAsync(Topic, Id, partitions: 1, LogConfig.Default with { RetentionMs = -1 });
        }
        var client = await ConnectAsync();
        var batch = Batch(new string('x', bytes));
        for (var i = 0; i < 3; i++) await ProduceAsync(client, batch);
        var fetched = (await FetchAsync(client, ToFetch(12, 0, 1, int.MaxValue, (0, 0, int.MaxValue))))[0];
        Assert.Equal(3 * batch.Length, fetched.Records.Length);
        Assert.Equal(3, Count(fetched.Records.Span));
    }

    private static int Count(ReadOnlySpan<byte> records)
    {
        var count = 0;
        foreach (var batch in new RecordBatches(records))
        {
            Assert.Equal(batch.Header.Crc, RecordBatchHeader.ComputeCrc(batch.Bytes));
            count++;
        }
        return count;
    }

    [Fact]
    public async Task Each_partition_of_a_request_has_its_own_result()
    {
        var client = await ConnectAsync();
        var wrongCrc = Batch("b");
        wrongCrc[^1] ^= 1;
        var tooLarge = Batch(new string('x', 2 << 20));
        var request = ToProduce(9, -1, (0, Batch("a")), (1, wrongCrc), (2, tooLarge), (99, Batch("c")), (0, Batch("d")));
        var answers = (await AskAsync<ProduceRequest, ProduceResponse>(client, request, 9)).Responses[0].PartitionResponses;
        Assert.Equal(
            "None, CorruptMessage, MessageTooLarge, UnknownTopicOrPartition, None",
            string.Join(", ", answers.Select(a => a.ErrorCode)));
        Assert.Equal("0, 1, 2, 99, 0", string.Join(", ", answers.Select(a => a.Index)));
        Assert.Equal(new Offset(1), answers[4].BaseOffset);
        Assert.Contains("max.message.bytes", answers[2].ErrorMessage);
    }

    [Fact]
    public async Task Transactional_batches_need_a_transactional_id()
    {
        var client = await ConnectAsync();
        var transactional =
            Batch("t", options: new() { ProducerId = 1, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        Assert.Equal(ErrorCode.TransactionalIdAuthorizationFailed, (await ProduceAsync(client, transactional)).ErrorCode);
    }

    [Fact]
    public async Task A_fetch_waits_for_the_next_record()
    {
        var consumer = await ConnectAsync();
        var producer = await ConnectAsync();
        await consumer.SendAsync(
            RawClient.Request(ApiKey.Fetch, 12, 1, ToFetch(12, TenMinutesMs, 1, int.MaxValue, (0, 0, 1 << 20), (1, 0, 1 << 20))));
        await ProduceAsync(producer, Batch("late"), partition: 1);
        var partitions = (await ReceiveAsync<FetchResponse>(consumer, ApiKey.Fetch, 12)).Responses[0].Partitions;
        Assert.True(partitions[0].Records.IsEmpty);
        Assert.Equal(Batch("late").Length, partitions[1].Records.Length);
    }

    [Fact]
    public async Task A_fetch_waits_until_its_partitions_have_enough_bytes_in_total()
    {
        var consumer = await ConnectAsync();
        var producer = await ConnectAsync();
        var batch = Batch("some");
        await consumer.SendAsync(RawClient.Request(
            ApiKey.Fetch, 12, 1, ToFetch(12, TenMinutesMs, 3 * batch.Length, int.MaxValue, (0, 0, 1 << 20), (1, 0, 1 << 20))));
        for (var i = 0; i < 2; i++) await ProduceAsync(producer, batch, partition: i);
        Assert.Equal(0, consumer.Socket.Available);
        await ProduceAsync(producer, batch, partition: 0);
        var partitions = (await ReceiveAsync<FetchResponse>(consumer, ApiKey.Fetch, 12)).Responses[0].Partitions;
        Assert.Equal((2 * batch.Length, batch.Length), (partitions[0].Records.Length, partitions[1].Records.Length));
    }

    [Fact]
    public async Task A_fetch_gets_the_available_records_after_its_maximum_wait()
    {
        var client = await ConnectAsync();
        var batch = Batch("little");
        await ProduceAsync(client, batch);
        var fetched = await FetchAsync(client, ToFetch(12, 50, 1 << 20, int.MaxValue, (0, 0, 1 << 20), (1, 0, 1 << 20)));
        Assert.Equal((batch.Length, 0), (fetched[0].Records.Length, fetched[1].Records.Length));
    }

    [Fact]
    public async Task The_first_batch_may_exceed_the_limits_of_a_fetch_and_others_may_not()
    {
        var client = await ConnectAsync();
        var batch = Batch(new string('x', 1000));
        for (var partition = 0; partition < 3; partition++)
            for (var i = 0; i < 2; i++) await ProduceAsync(client, batch, partition);
        var tiny = await FetchAsync(client, ToFetch(12, 0, 1, 1, (0, 0, 1), (1, 0, 1), (2, 0, 1)));
        Assert.Equal($"{batch.Length}, 0, 0", string.Join(", ", tiny.Select(p => p.Records.Length)));
        var two = await FetchAsync(client, ToFetch(
            12, 0, 1, 5 * batch.Length / 2, (0, 0, batch.Length + 1), (1, 0, batch.Length + 1), (2, 0, batch.Length + 1)));
        Assert.Equal($"{batch.Length}, {batch.Length}, 0", string.Join(", ", two.Select(p => p.Records.Length)));
    }

    [Fact]
    public async Task A_fetch_with_an_error_does_not_wait()
    {
        var client = await ConnectAsync();
        var fetched =
            await FetchAsync(client, ToFetch(12, TenMinutesMs, 1, int.MaxValue, (0, 5, 1 << 20), (77, 0, 1 << 20), (1, 0, 1 << 20)));
        Assert.Equal("OffsetOutOfRange, UnknownTopicOrPartition, None", string.Join(", ", fetched.Select(p => p.Head.ErrorCode)));
        var unknown = ToFetch(13, TenMinutesMs, 1, int.MaxValue, (0, 0, 1 << 20));
        unknown = unknown with { Topics = [unknown.Topics[0] with { TopicId = new(4711) }] };
        Assert.Equal(ErrorCode.UnknownTopicId, (await FetchAsync(client, unknown, 13))[0].Head.ErrorCode);
    }

    private static string Show(FetchResponse response) => string.Join(", ",
        response.Responses.SelectMany(t => t.Partitions)
            .Select(p => $"{p.Head.Index}:{p.Head.ErrorCode}:{p.Head.HighWatermark}"));

    private static FetchRequest In(FetchResponse session, int epoch, params (int Partition, long From, int MaxBytes)[] changed) =>
        (changed.Length == 0 ? ToFetch(12, 0, 1, int.MaxValue) with { Topics = [] } : ToFetch(12, 0, 1, int.MaxValue, changed))
        with
        { SessionId = session.SessionId, SessionEpoch = epoch };

    private Task<FetchResponse> InSessionAsync(RawClient client, FetchRequest request, short version = 12) =>
        AskAsync<FetchRequest, FetchResponse>(client, request, version);

    [Fact]
    public async Task Requests_and_responses_of_a_fetch_session_have_only_changed_partitions()
    {
        var client = await ConnectAsync();
        var first = await InSessionAsync(client, In(new(), 0, (0, 0, 1 << 20), (1, 0, 1 << 20), (77, 0, 1 << 20)));
        Assert.NotEqual(0, first.SessionId);
        Assert.Equal("0:None:0, 1:None:0, 77:UnknownTopicOrPartition:-1", Show(first));
        Assert.Equal("77:UnknownTopicOrPartition:-1", Show(await InSessionAsync(client, In(first, 1))));
        var forget = In(first, 2) with { ForgottenTopicsData = [new(Topic, default, [77])] };
        Assert.Equal("", Show(await InSessionAsync(client, forget)));
        await ProduceAsync(client, Batch("v", records: 5));
        Assert.Equal("0:None:5", Show(await InSessionAsync(client, In(first, 3))));
        // The same records again, because the fetch offset did not change.
        Assert.Equal("0:None:5", Show(await InSessionAsync(client, In(first, 4))));
        Assert.Equal("", Show(await InSessionAsync(client, In(first, 5, (0, 5, 1 << 20)))));

        // A request without partitions waits for records of the partitions in its session.
        var waiting = InSessionAsync(client, In(first, 6) with { MaxWaitMs = TenMinutesMs });
        var other = await ConnectAsync();
        await ProduceAsync(other, Batch("w"));
        Assert.Equal("0:None:6", Show(await waiting));
    }

    /// <summary>A follower takes neither the high watermark nor the log start from a response that makes it truncate.</summary>
    [Fact]
    public async Task A_fetch_session_repeats_the_offsets_of_a_partition_after_a_diverging_epoch()
    {
        var client = await ConnectAsync();
        await ProduceAsync(client, Batch("v", records: 5));
        var ahead = In(new(), 0, (0, 6, 1 << 20));
        ahead.Topics[0].Partitions[0] = ahead.Topics[0].Partitions[0] with { LastFetchedEpoch = Epoch.Zero };
        var first = await InSessionAsync(client, ahead);
        Assert.NotNull(first.Responses[0].Partitions[0].Head.DivergingEpoch);

        Assert.Equal("0:None:5", Show(await InSessionAsync(client, In(first, 1, (0, 5, 1 << 20)))));
        Assert.Equal("", Show(await InSessionAsync(client, In(first, 2))));
    }

    [Fact]
    public async Task Fetch_sessions_are_closed_limited_and_have_epochs()
    {
        var client = await ConnectAsync();
        var unknown = await InSessionAsync(client, In(new() { SessionId = 5 }, 1));
        Assert.Equal(ErrorCode.FetchSessionIdNotFound, unknown.ErrorCode);
        var one = await InSessionAsync(client, In(new(), 0, (0, 0, 1 << 20)));
        Assert.Equal(ErrorCode.InvalidFetchSessionEpoch, (await InSessionAsync(client, In(one, 2))).ErrorCode);
        var byId = In(one, 1) with { SessionEpoch = 1 };
        Assert.Equal(ErrorCode.FetchSessionTopicIdError, (await InSessionAsync(client, byId, 13)).ErrorCode);
        var two = await InSessionAsync(client, In(new(), 0, (1, 0, 1 << 20)));
        Assert.Equal(2, _broker.Sessions.Count);
        Assert.Equal(0, (await InSessionAsync(client, In(new(), 0, (1, 0, 1 << 20)))).SessionId); // There are too many sessions.
        Assert.Equal("1:None:0", Show(await InSessionAsync(client, In(two, -1, (1, 0, 1 << 20)))));
        Assert.Equal(1, _broker.Sessions.Count);
        var replacement = await InSessionAsync(client, In(one, 0, (2, 0, 1 << 20))); // A new session replaces the client's old one.
        Assert.Equal((1, "2:None:0"), (_broker.Sessions.Count, Show(replacement)));
    }

    [Fact]
    public async Task Offsets_are_listed_and_records_deleted()
    {
        var client = await ConnectAsync();
        for (var i = 0; i < 3; i++) await ProduceAsync(client, Batch("v", records: 5));
        async Task<ListOffsetsResponse.Partition> List(long timestamp) =>
            (await AskAsync<ListOffsetsRequest, ListOffsetsResponse>(
                client, new() { Topics = [new(Topic, [new(0, Epoch.None, timestamp)])] }, 7)).Topics[0].Partitions[0];
        Assert.Equal(new Offset(15), (await List(ListOffsetsRequest.LatestTimestamp)).Offset);
        var delete = new DeleteRecordsRequest([new(Topic, [new(0, new(7)), new(50, new(7))])], 60_000);
        var deleted = (await AskAsync<DeleteRecordsRequest, DeleteRecordsResponse>(client, delete, 2)).Topics[0].Partitions;
        Assert.Equal((new Offset(7), ErrorCode.UnknownTopicOrPartition), (deleted[0].LowWatermark, deleted[1].ErrorCode));
        Assert.Equal(new Offset(7), (await List(ListOffsetsRequest.EarliestTimestamp)).Offset);
        Assert.Equal((new Offset(7), 1002L), ((await List(1002)).Offset, (await List(1002)).Timestamp));
        var epochs = await AskAsync<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(
            client, new() { Topics = [new(Topic, [new(0, Epoch.None, Epoch.Zero)])] }, 4);
        Assert.Equal(new Offset(15), epochs.Topics[0].Partitions[0].EndOffset);
    }

    [Fact]
    public async Task Batches_of_many_producers_on_one_partition_keep_the_order_of_each_producer()
    {
        const int producers = 8, each = 300;
        var offsets = await Task.WhenAll(Enumerable.Range(0, producers).Select(async p =>
        {
            var client = await ConnectAsync();
            var sending = Task.Run(async () =>
            {
                for (var i = 0; i < each; i++)
                    await client.SendAsync(RawClient.Request(ApiKey.Produce, 9, i, ToProduce(9, -1, (0, Batch($"{p}:{i}")))));
            });
            var mine = new List<long>();
            for (var i = 0; i < each; i++)
            {
                var answer = (await ReceiveAsync<ProduceResponse>(client, ApiKey.Produce, 9)).Responses[0].PartitionResponses[0];
                Assert.Equal(ErrorCode.None, answer.ErrorCode);
                mine.Add(answer.BaseOffset.Value);
            }
            await sending;
            Assert.Equal(mine.Order(), mine);
            return mine;
        }));
        Assert.Equal(producers * each, offsets.SelectMany(o => o).Distinct().Count());
        Assert.Equal(producers * each - 1, offsets.SelectMany(o => o).Max());

        var reader = await ConnectAsync();
        var next = new int[producers];
        for (long from = 0; from < producers * each;)
        {
            var fetched = await FetchAsync(reader, from);
            foreach (var batch in new RecordBatches(fetched.Records.Span))
            {
                if (batch.Header.BaseOffset.Value < from) continue;
                using var records = RecordBatchReader.Open(batch.Bytes, 1 << 20);
                foreach (var record in records)
                {
                    var (producer, number) = Parse(Encoding.UTF8.GetString(record.Value));
                    Assert.Equal(next[producer]++, number);
                }
                from = batch.Header.NextOffset.Value;
            }
        }
        Assert.All(next, n => Assert.Equal(each, n));

        static (int, int) Parse(string value) => (int.Parse(value.Split(':')[0]), int.Parse(value.Split(':')[1]));
    }
}
