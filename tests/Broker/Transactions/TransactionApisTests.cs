using System.Collections.Immutable;
using System.Text;
using ActorBroker.Core;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Transactions;

/// <summary>The APIs of transactions as clients of both versions use them.</summary>
public sealed class TransactionApisTests : IAsyncLifetime
{
    private const string Id = "tx";

    private static readonly TopicPartition First = new("t", 0);

    private readonly FaultyFileSystem _disk = new(TimeProvider.System);
    private readonly LogLines _log = new(0);
    private EmbeddedBroker _broker = null!;
    private BrokerClient _client = null!;
    private ProducerIdentity _producer;

    public async Task InitializeAsync()
    {
        await StartAsync();
        await _client.AskAsync(new CreateTopicsRequest([new() { Name = "t", NumPartitions = 2 }], 60_000));
        await InitAsync();
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _broker.DisposeAsync();
    }

    [Fact]
    public async Task No_client_can_use_a_transactional_id_of_the_broker()
    {
        const string Reserved = "__broker-x-0";
        var init = await _client.AskAsync(new InitProducerIdRequest(Reserved, 60_000));
        var offsets = await _client.AskAsync(new AddOffsetsToTxnRequest(Reserved, 1, 0, "g"));
        var end = await _client.AskAsync(new EndTxnRequest(Reserved, 1, 0, Committed: true));

        Assert.All([init.ErrorCode, offsets.ErrorCode, end.ErrorCode], error => Assert.Equal(ErrorCode.InvalidRequest, error));
    }

    [Fact]
    public async Task Consumers_of_committed_records_wait_for_the_end_of_the_transaction()
    {
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, "a", version: 12));
        Assert.Empty(Values(await FetchAsync(0, IsolationLevel.ReadCommitted)));
        Assert.Equal(["a"], Values(await FetchAsync(0, IsolationLevel.ReadUncommitted)));

        using var waiting = await BrokerClient.ConnectAsync(_broker);
        var waits = waiting.AskAsync(FetchOf(0, IsolationLevel.ReadCommitted, waitMs: 60_000, minBytes: 60), 12);
        await EndAsync(commits: true);
        Assert.Equal(["a"], Values((await waits).Responses[0].Partitions[0]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_whose_marker_was_in_a_lost_tail_does_not_become_part_of_the_next_one(bool keepsEpoch)
    {
        Assert.Equal(ErrorCode.None, await BeginAsync(sequence: 0));
        var withoutMarker = _disk.ReadAll(SegmentOf(First)).Length;
        await AbortAsync(keepsEpoch);
        await LoseTailAsync(First, withoutMarker);

        var next = keepsEpoch ? 1 : 0;
        Assert.Equal(ErrorCode.TransactionAbortable, await BeginAsync(next));
        Assert.True(_log.Has("t-0: the transaction that begins at offset 0 was open when the log lost its last records"));
        await AbortAsync(keepsEpoch);
        Assert.Equal(ErrorCode.None, await BeginAsync(next));
        Assert.Equal(Offset.Zero, await FirstAbortedAsync());

        async Task<ErrorCode> BeginAsync(int sequence)
        {
            if (keepsEpoch) Assert.Equal(ErrorCode.None, await AddAsync(version: 3, 0));
            return await ProduceAsync(0, "a", version: (short)(keepsEpoch ? 11 : 12), sequence);
        }
    }

    [Fact]
    public async Task A_transaction_whose_marker_was_in_a_lost_tail_is_not_committed_by_the_next_one()
    {
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, "aborted", version: 12));
        var withoutMarker = _disk.ReadAll(SegmentOf(First)).Length;
        await AbortAsync(keepsEpoch: false);
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, "lost", version: 12));
        await LoseTailAsync(First, withoutMarker);

        await EndAsync(commits: true);
        await Waiting.UntilAsync(async () => (await DescribeAsync()).State == "CompleteCommit");

        Assert.Equal(Offset.Zero, await FirstAbortedAsync());
        Assert.True(_log.Has("t-0: aborted the transaction that begins at offset 0"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_that_was_open_at_a_loss_commits_if_it_has_an_epoch_of_its_own(bool keepsEpoch)
    {
        Assert.Equal(ErrorCode.None, await AddAsync(version: 3, 0));
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, "kept", version: 11));
        var keptBytes = _disk.ReadAll(SegmentOf(First)).Length;
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, "lost", version: 11, sequence: 1));
        await LoseTailAsync(First, keptBytes);

        if (keepsEpoch) await _client.AskAsync(new EndTxnRequest(Id, _producer.Id, _producer.Epoch, Committed: true), 3);
        else await EndAsync(commits: true);
        await Waiting.UntilAsync(async () => (await DescribeAsync()).State == "CompleteCommit");

        var fetched = await FetchAsync(0, IsolationLevel.ReadCommitted);
        Assert.Equal(["kept"], Values(fetched));
        Assert.Equal(keepsEpoch, fetched.Head.AbortedTransactions is [_]);
    }

    [Fact]
    public async Task A_commit_in_the_epoch_after_a_restart_does_not_take_in_a_transaction_whose_marker_was_lost()
    {
        Assert.Equal(ErrorCode.None, await AddAsync(version: 3, 0));
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, "aborted", version: 11));
        var withoutMarker = _disk.ReadAll(SegmentOf(First)).Length;
        await AbortAsync(keepsEpoch: true);
        await InitAsync();
        Assert.Equal(ErrorCode.None, await AddAsync(version: 3, 0));
        await LoseTailAsync(First, withoutMarker);

        await _client.AskAsync(new EndTxnRequest(Id, _producer.Id, _producer.Epoch, Committed: true), 3);
        await Waiting.UntilAsync(async () => (await DescribeAsync()).State == "CompleteCommit");

        Assert.Equal(Offset.Zero, await FirstAbortedAsync());
    }

    [Fact]
    public async Task Offsets_whose_abort_marker_was_in_a_lost_tail_are_not_committed_by_the_next_transaction()
    {
        await FindCoordinatorAsync(CoordinatorType.Group);
        var offsets = _broker.Host.Metadata.Current.Topic(TopicImage.ConsumerOffsets)!;
        var partition = new TopicPartition(offsets.Name, JavaStringHash.PartitionOf(Id, offsets.Partitions.Length));
        Assert.Equal(ErrorCode.None, await TryCommitOffsetAsync(1));
        var withoutMarker = _disk.ReadAll(SegmentOf(partition)).Length;
        await AbortAsync(keepsEpoch: false);
        Assert.Equal(ErrorCode.None, await TryCommitOffsetAsync(2));
        await LoseTailAsync(partition, withoutMarker);
        await FindCoordinatorAsync(CoordinatorType.Group);

        await EndAsync(commits: true);
        await Waiting.UntilAsync(async () => (await OffsetAsync(requireStable: true)).Error == ErrorCode.None);

        Assert.Equal((ErrorCode.None, -1), await OffsetAsync(requireStable: true));
    }

    /// <summary>Java's producer does not know STALE_MEMBER_EPOCH in these versions, and would stop for good.</summary>
    [Fact]
    public async Task Offsets_of_a_member_in_a_wrong_epoch_are_refused_with_illegal_generation()
    {
        await FindCoordinatorAsync(CoordinatorType.Group);
        var join = new ConsumerGroupHeartbeatRequest
        {
            GroupId = Id,
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = ["t"],
            TopicPartitions = [],
        };
        await Waiting.UntilAsync(async () => (await _client.AskAsync(join)).ErrorCode == ErrorCode.None);
        var committed = await _client.AskAsync(
            new TxnOffsetCommitRequest(Id, Id, _producer.Id, _producer.Epoch, [new("t", [new(0, Offset.Zero, Epoch.None, "")])])
            {
                MemberId = "m",
                GenerationId = 99,
            });
        Assert.Equal(ErrorCode.IllegalGeneration, committed.Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Aborted_records_are_named_in_the_response()
    {
        await ProduceAsync(0, "a", version: 12);
        await EndAsync(commits: false);
        await Waiting.UntilAsync(async () => await ProduceAsync(0, "b", version: 12) == ErrorCode.None); // When the markers are written.
        await EndAsync(commits: true);
        await Waiting.UntilAsync(async () => (await FetchAsync(0, IsolationLevel.ReadCommitted)).Head.LastStableOffset.Value == 4);
        var fetched = await FetchAsync(0, IsolationLevel.ReadCommitted);
        Assert.Equal([new(_producer.Id, new(0))], fetched.Head.AbortedTransactions!);
        Assert.Null((await FetchAsync(0, IsolationLevel.ReadUncommitted)).Head.AbortedTransactions);
    }

    [Fact]
    public async Task Clients_before_transaction_version_2_add_partitions_first()
    {
        Assert.Equal(ErrorCode.InvalidTxnState, await ProduceAsync(0, "a", version: 10));
        Assert.Equal(ErrorCode.TransactionAbortable, await ProduceAsync(0, "a", version: 11));
        Assert.Equal(ErrorCode.None, await AddAsync(3, 0));
        Assert.Equal(ErrorCode.None, await ProduceAsync(0, "a", version: 11));
        Assert.Equal(ErrorCode.None, (await _client.AskAsync(new EndTxnRequest(Id, _producer.Id, _producer.Epoch, true), 4)).ErrorCode);
        await Waiting.UntilAsync(async () => (await DescribeAsync()).State == "CompleteCommit");
        // A batch that arrives after the end would begin a transaction that stays open.
        Assert.Equal(ErrorCode.TransactionAbortable, await ProduceAsync(0, "late", version: 11, sequence: 1));
    }

    [Fact]
    public async Task Partitions_are_added_all_or_none()
    {
        var added = await _client.AskAsync(
            new AddPartitionsToTxnRequest([new(Id, _producer.Id, _producer.Epoch, [new("t", [0, 7])])]), 3);
        Assert.Equal(
            [ErrorCode.OperationNotAttempted, ErrorCode.UnknownTopicOrPartition],
            added.Results[0].Topics[0].Partitions.Select(each => each.ErrorCode));
        Assert.Equal("Empty", (await DescribeAsync()).State);
    }

    [Theory]
    [InlineData((short)1, ErrorCode.InvalidProducerEpoch)]
    [InlineData((short)3, ErrorCode.ProducerFenced)]
    public async Task A_fenced_producer_gets_an_error_that_its_version_knows(short version, ErrorCode expected)
    {
        var old = _producer;
        await InitAsync();
        _producer = old;
        Assert.Equal(expected, await AddAsync(version, 0));
    }

    [Fact]
    public async Task A_group_can_be_added_before_a_client_has_looked_for_its_coordinator() =>
        await Waiting.UntilAsync(async () =>
            (await _client.AskAsync(new AddOffsetsToTxnRequest(Id, _producer.Id, _producer.Epoch, "new"))).ErrorCode == ErrorCode.None);

    [Fact]
    public async Task Offsets_count_when_the_transaction_is_committed()
    {
        await FindCoordinatorAsync(CoordinatorType.Group);
        Assert.Equal(ErrorCode.None, await TryCommitOffsetAsync(5));
        Assert.Equal((ErrorCode.UnstableOffsetCommit, -1L), await OffsetAsync(requireStable: true));
        Assert.Equal((ErrorCode.None, -1L), await OffsetAsync(requireStable: false));
        await EndAsync(commits: true);
        await Waiting.UntilAsync(async () => await OffsetAsync(requireStable: true) == (ErrorCode.None, 5L));
        await Waiting.UntilAsync(async () => await TryCommitOffsetAsync(6) == ErrorCode.None); // When the marker is written.
        await EndAsync(commits: false);
        await Waiting.UntilAsync(async () => await OffsetAsync(requireStable: true) == (ErrorCode.None, 5L));
    }

    [Fact]
    public async Task Open_transactions_are_listed_and_a_hanging_one_can_be_ended()
    {
        await ProduceAsync(1, "a", version: 12);
        var described = await DescribeAsync();
        Assert.Equal(("Ongoing", "t", 1), (described.State, described.Topics[0].Name, described.Topics[0].Partitions[0]));
        Assert.Equal(Id,
            Assert.Single((await _client.AskAsync(new ListTransactionsRequest(["Ongoing"], [], -1, "t."))).Transactions).TransactionalId);
        Assert.Empty((await _client.AskAsync(new ListTransactionsRequest(["Ongoing"], [], 60_000))).Transactions);
        Assert.Equal(["Odd"], (await _client.AskAsync(new ListTransactionsRequest(["Odd"], []))).UnknownStateFilters);

        var producer = Assert.Single(
            (await _client.AskAsync(new DescribeProducersRequest([new("t", [1])]))).Topics[0].Partitions[0].ActiveProducers);
        Assert.Equal((_producer.Id, 0L), (producer.ProducerId, producer.OpenTransaction.Value));
        var ended = await _client.AskAsync(
            new WriteTxnMarkersRequest(
                [new(producer.ProducerId, (short)producer.ProducerEpoch, false, [new("t", [1])], producer.CoordinatorEpoch)]));
        Assert.Equal(ErrorCode.None, ended.Markers[0].Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(2, (await FetchAsync(1, IsolationLevel.ReadCommitted)).Head.LastStableOffset.Value);
    }

    /// <summary>Creates the coordinators' topic, and waits until all of them have loaded it. Until then they may refuse requests.</summary>
    private async Task StartAsync()
    {
        var options = OptionsLoader.Load(null, [new("listeners", "PLAINTEXT://127.0.0.1:0"), new("log.dirs", "data")]);
        _broker = await EmbeddedBroker.StartAsync(options, BrokerEnvironment.Real(_disk, _log));
        _client = await BrokerClient.ConnectAsync(_broker);
        await FindCoordinatorAsync(CoordinatorType.Transaction);
    }

    private static string SegmentOf(TopicPartition partition) => $"data/{partition}/00000000000000000000.log";

    /// <summary>Also accepts the loss and restarts again, so that only the stored metadata remembers it.</summary>
    private async Task LoseTailAsync(TopicPartition partition, int keptBytes)
    {
        await DisposeAsync();
        _disk.Truncate(SegmentOf(partition), keptBytes);
        await StartAsync();
        await Waiting.UntilAsync(() => !Losses().IsEmpty);
        await _client.AskAsync(new AcceptDataLossRequest([new(partition.Topic, partition.Partition)], 60_000));
        Assert.Empty(Losses());
        await DisposeAsync();
        await StartAsync();

        ImmutableArray<DataLoss> Losses() => _broker.Host.Metadata.Current.Partition(partition)!.Health.Losses;
    }

    private async Task AbortAsync(bool keepsEpoch)
    {
        if (keepsEpoch) await _client.AskAsync(new EndTxnRequest(Id, _producer.Id, _producer.Epoch, Committed: false), 3);
        else await EndAsync(commits: false);
        await Waiting.UntilAsync(async () => (await DescribeAsync()).State == "CompleteAbort");
    }

    private async Task<Offset> FirstAbortedAsync() =>
        Assert.Single((await FetchAsync(0, IsolationLevel.ReadCommitted)).Head.AbortedTransactions!).FirstOffset;

    private async Task FindCoordinatorAsync(CoordinatorType type)
    {
        await Waiting.UntilAsync(async () =>
            (await _client.AskAsync(new FindCoordinatorRequest(type, [Id]))).Coordinators[0].ErrorCode == ErrorCode.None);
        await Waiting.UntilAsync(async () => ErrorCode.None == (type == CoordinatorType.Group
            ? (await _client.AskAsync(new ListGroupsRequest())).ErrorCode
            : (await _client.AskAsync(new ListTransactionsRequest([], []))).ErrorCode));
    }

    private async Task InitAsync()
    {
        InitProducerIdResponse answer = null!; // The first attempt sets it.
        await Waiting.UntilAsync(async () =>
            (answer = await _client.AskAsync(new InitProducerIdRequest(Id, 60_000))).ErrorCode != ErrorCode.CoordinatorLoadInProgress);
        Assert.Equal(ErrorCode.None, answer.ErrorCode);
        _producer = new(answer.ProducerId, answer.ProducerEpoch);
    }

    private async Task<ErrorCode> AddAsync(short version, params int[] partitions) =>
        (await _client.AskAsync(new AddPartitionsToTxnRequest([new(Id, _producer.Id, _producer.Epoch, [new("t", partitions)])]), version))
            .Results[0].Topics[0].Partitions[0].ErrorCode;

    private async Task EndAsync(bool commits)
    {
        var ended = await _client.AskAsync(new EndTxnRequest(Id, _producer.Id, _producer.Epoch, commits));
        Assert.Equal(ErrorCode.None, ended.ErrorCode);
        Assert.Equal(_producer.Next(), new(ended.ProducerId, ended.ProducerEpoch));
        _producer = _producer.Next();
    }

    private async Task<ErrorCode> ProduceAsync(int partition, string value, short version, int sequence = 0)
    {
        using var builder = new RecordBatchBuilder(new()
        {
            ProducerId = _producer.Id,
            ProducerEpoch = _producer.Epoch,
            BaseSequence = sequence,
            IsTransactional = true,
        });
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, Encoding.UTF8.GetBytes(value));
        var answer = await _client.AskAsync(
            new ProduceRequest
            {
                TransactionalId = Id,
                Acks = -1,
                TimeoutMs = 10_000,
                TopicData = [new("t", default, [new(partition, builder.Build())])],
            },
            version);
        return answer.Responses[0].PartitionResponses[0].ErrorCode;
    }

    private async Task<FetchResponse.Partition> FetchAsync(int partition, IsolationLevel isolation) =>
        (await _client.AskAsync(FetchOf(partition, isolation, waitMs: 0, minBytes: 1), 12)).Responses[0].Partitions[0];

    private static FetchRequest FetchOf(int partition, IsolationLevel isolation, int waitMs, int minBytes) => new()
    {
        MaxWaitMs = waitMs,
        MinBytes = minBytes,
        MaxBytes = 1 << 20,
        IsolationLevel = isolation,
        Topics = [new("t", default, [new() { Index = partition, PartitionMaxBytes = 1 << 20 }])],
    };

    private static List<string> Values(FetchResponse.Partition fetched)
    {
        var values = new List<string>();
        foreach (var batch in new RecordBatches(fetched.Records.Span))
        {
            if (batch.Header.Attributes.IsControl) continue;
            using var records = RecordBatchReader.Open(batch.Bytes, 1 << 20);
            foreach (var record in records) values.Add(Encoding.UTF8.GetString(record.Value));
        }
        return values;
    }

    private async Task<ErrorCode> TryCommitOffsetAsync(long offset)
    {
        var committed = await _client.AskAsync(new TxnOffsetCommitRequest(
            Id, Id, _producer.Id, _producer.Epoch, [new("t", [new(0, new(offset), Epoch.None, "")])]));
        return committed.Topics[0].Partitions[0].ErrorCode;
    }

    private async Task<(ErrorCode Error, long Offset)> OffsetAsync(bool requireStable)
    {
        var found = await _client.AskAsync(new OffsetFetchRequest([new(Id, [new("t", [0])])], requireStable), 8);
        var partition = found.Groups[0].Topics[0].Partitions[0];
        return (partition.ErrorCode, partition.CommittedOffset.Value);
    }

    private async Task<DescribeTransactionsResponse.Transaction> DescribeAsync() =>
        (await _client.AskAsync(new DescribeTransactionsRequest([Id]))).Transactions[0];
}
