using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client;

public sealed class ConsumerTests : IAsyncLifetime
{
    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly TopicPartition T0 = new("t", 0);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly FakeBroker _broker = new();
    private readonly KafkaClient _client;
    private readonly List<(Offset Offset, long Generation)> _commits = [];
    private byte[] _log = [];
    private long _logStart;
    private long _logEnd;
    private Offset _committed = Offset.None;

    public ConsumerTests()
    {
        _broker.HasTopic("t", 1);
        _broker.On<FetchRequest, FetchResponse>(Fetch);
        _broker.On<ListOffsetsRequest, ListOffsetsResponse>(request => new(
            [new("t", [.. request.Topics.Single().Partitions.Select(p =>
                new ListOffsetsResponse.Partition(
                    p.Index, ErrorCode.None, -1, new(p.Timestamp == -2 ? _logStart : _logEnd), Epoch.None))])]));
        _broker.On<FindCoordinatorRequest, FindCoordinatorResponse>(
            _ => new(0, [new("g", new(1), _broker.Address.Host, _broker.Address.Port, ErrorCode.None, null)]));
        _broker.On<OffsetFetchRequest, OffsetFetchResponse>(
            _ => new([new("g", [new("t", [new(0, _committed, Epoch.None, "", ErrorCode.None)])])]));
        _broker.On<OffsetCommitRequest, OffsetCommitResponse>(request =>
        {
            lock (_commits) _commits.Add(
                (_committed = request.Topics[0].Partitions[0].CommittedOffset, request.GenerationIdOrMemberEpoch));
            return new([new("t", [new(0, ErrorCode.None)])]);
        });
        _client = new(_broker.ClientOptions);
    }

    [Fact]
    public async Task A_consumer_starts_at_the_oldest_record_by_default_and_at_the_log_end_with_latest()
    {
        Append("old");
        await using (var first = await AssignedAsync(new())) Assert.Equal(["old"], await ReadAsync(first, 1));
        await using var consumer = await AssignedAsync(new() { OffsetReset = OffsetReset.Latest });
        Assert.Empty(await consumer.PollAsync(TimeSpan.FromMilliseconds(50), None));
        Append("new");
        Assert.Equal(["new"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task The_position_of_a_partition_without_a_leader_is_looked_up_when_there_is_one()
    {
        Append("a");
        _broker.HasTopic("t", 1, isLed: false);
        await using var consumer = await AssignedAsync(new() { GroupId = "g", AutoCommit = false, OffsetReset = OffsetReset.Earliest });
        await UntilAsync(() => _broker.Requests.Count(r => r.Key == ApiKey.Metadata) > 5);
        Assert.InRange(_broker.Requests.Count(r => r.Key == ApiKey.OffsetFetch), 0, 2);
        _broker.HasTopic("t", 1);
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Records_before_the_position_are_skipped_within_a_batch()
    {
        Append("a", "b", "c");
        await using var earliest = await AssignedAsync(new() { OffsetReset = OffsetReset.Earliest });
        Assert.Equal(["a", "b", "c"], await ReadAsync(earliest, 3));

        await using var middle = await AssignedAsync(new(), start: 1);
        Assert.Equal(["b", "c"], await ReadAsync(middle, 2));
    }

    [Fact]
    public async Task A_position_before_the_log_start_offset_is_reset()
    {
        Append("gone");
        _logStart = 1;
        Append("kept");
        await using var consumer = await AssignedAsync(new() { OffsetReset = OffsetReset.Earliest }, start: 0);
        Assert.Equal(["kept"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task With_the_reset_policy_none_a_position_outside_of_the_log_is_an_error()
    {
        _logStart = _logEnd = 5;
        await using var consumer = await AssignedAsync(new() { OffsetReset = OffsetReset.None }, start: 0);
        await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(TimeSpan.FromSeconds(60), None));
    }

    [Fact]
    public async Task A_commit_covers_only_records_that_poll_has_returned()
    {
        Append("a", "b", "c");
        await using var consumer = await AssignedAsync(
            new() { GroupId = "g", OffsetReset = OffsetReset.Earliest, AutoCommit = false });
        using var limit = new CancellationTokenSource(MaxWait);
        IReadOnlyList<ConsumedRecord> records = [];
        while (records.Count == 0) records = await consumer.PollAsync(TimeSpan.FromSeconds(5), limit.Token, maxRecords: 2);
        await consumer.CommitAsync(None);
        Assert.Equal(new Offset(2), _commits.Single().Offset);
    }

    [Fact]
    public async Task With_read_committed_control_batches_and_aborted_records_are_skipped()
    {
        _log =
        [
            .. Batch(0, "aborted", producer: 7),
            .. Control(1, ControlRecordType.Abort, producer: 7),
            .. Batch(2, "good", producer: 8),
            .. Control(3, ControlRecordType.Commit, producer: 8),
        ];
        _logEnd = 4;
        await using var consumer = await AssignedAsync(
            new() { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted });
        Assert.Equal(["good"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task A_member_starts_at_the_committed_offset_and_leaves_when_it_is_closed()
    {
        Append("a", "b", "c");
        _committed = new(1);
        var epochs = ScriptGroup();
        await using (var consumer = new RecordConsumer(_client, new() { GroupId = "g", OffsetReset = OffsetReset.Earliest }))
        {
            consumer.Subscribe(["t"]);
            Assert.Equal(["b", "c"], await ReadAsync(consumer, 2));
            Assert.Equal([T0], consumer.Assigned);
            consumer.FinishRead();
        }
        Assert.Equal((0, -1), (epochs[0], epochs[^1]));
        Assert.Equal((new Offset(3), 4), _commits[^1]);
    }

    [Fact]
    public async Task A_static_member_that_is_closed_announces_its_return()
    {
        var epochs = ScriptGroup();
        await using (var consumer = new RecordConsumer(_client, new() { GroupId = "g", GroupInstanceId = "i" }))
        {
            consumer.Subscribe(["t"]);
            await consumer.JoinedAsync(None);
        }
        Assert.Equal(-2, epochs[^1]);
    }

    [Theory]
    [InlineData(ErrorCode.FencedMemberEpoch)]
    [InlineData(ErrorCode.UnknownMemberId)]
    internal async Task A_member_that_the_group_has_removed_loses_its_partitions_and_joins_again(ErrorCode error)
    {
        Append("a");
        var epochs = ScriptGroup(request => epochs => epochs.Count(e => e == 0) == 1 && request.MemberEpoch > 0 ? error : ErrorCode.None);
        var lost = new List<TopicPartition>();
        await using var consumer = new RecordConsumer(_client, new() { GroupId = "g", OffsetReset = OffsetReset.Earliest });
        consumer.OnLost = partitions =>
        {
            lost.AddRange(partitions);
            return Task.CompletedTask;
        };
        consumer.Subscribe(["t"]);
        await UntilAsync(() => epochs.Count(e => e == 0) == 2 && consumer.Assigned.Count == 1);
        Assert.Equal([T0], lost);
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task A_consumer_requests_offsets_again_while_a_commit_is_unfinished()
    {
        var answers = new Queue<ErrorCode>([ErrorCode.UnstableOffsetCommit, ErrorCode.None]);
        _broker.On<OffsetFetchRequest, OffsetFetchResponse>(
            request =>
                new([new("g", [new("t", [new(0, new(7), Epoch.None, "", request.RequireStable ? answers.Dequeue() : ErrorCode.None)])])]));
        Assert.Equal(new Offset(7), (await GroupOffsets.FetchAsync(new(_client, "g"), [T0], None, requireStable: true))[T0]);
        Assert.Empty(answers);
        Assert.Equal(new Offset(7), (await GroupOffsets.FetchAsync(new(_client, "g"), [T0], None))[T0]); // For commands.
    }

    [Fact]
    public async Task Poll_throws_the_error_of_a_refused_member_and_the_next_poll_joins_again()
    {
        Append("a");
        ScriptGroup(_ => epochs => epochs.Count == 1 ? ErrorCode.UnsupportedAssignor : ErrorCode.None);
        await using var consumer = new RecordConsumer(_client, new() { GroupId = "g", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe(["t"]);
        Assert.Equal(
            ErrorCode.UnsupportedAssignor,
            (await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(TimeSpan.FromSeconds(60), None))).Code);
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task A_partition_goes_to_another_member_when_its_unfinished_records_are_given_back()
    {
        Append("a");
        await using var consumer = await AssignedAsync(new() { GroupId = "g", AutoCommit = false }, start: 0);
        await TrackAsync(consumer);
        consumer.EndReading();
        var releasing = ((IAssignmentListener)consumer).ReleaseAsync([T0]);
        consumer.Partitions.EndTracking();
        await releasing.WaitAsync(MaxWait);
        Assert.Empty(consumer.Assigned);
    }

    [Fact]
    public async Task A_member_that_left_because_of_a_stuck_handler_joins_again_when_the_handler_has_finished()
    {
        Append("a");
        var epochs = ScriptGroup();
        var time = new JumpingTime();
        await using var client = new KafkaClient(_broker.ClientOptions with { Time = time });
        await using var consumer = new RecordConsumer(client, new() { GroupId = "g", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe(["t"]);
        await TrackAsync(consumer);
        consumer.Partitions.Change(T0, p => p.Pause(true));
        var next = consumer.NextAsync(None).AsTask();
        await UntilAsync(() =>
        {
            if (consumer.Assigned.Count == 0) return true;
            time.Jump(TimeSpan.FromMinutes(6)); // A heartbeat may see the last progress only after a jump.
            return false;
        });
        Assert.Equal((1, 1), (epochs.Count(e => e == 0), epochs.Count(e => e == -1)));
        consumer.Partitions.Finish(T0, Offset.Zero);
        await next.WaitAsync(MaxWait);
        Assert.Equal((2, 1), (epochs.Count(e => e == 0), epochs.Count(e => e == -1)));
    }

    [Fact]
    public async Task A_callback_that_never_returns_is_an_error_of_the_reading_loop_and_the_consumer_reads_on()
    {
        Append("a");
        ScriptGroup();
        await using var consumer = new RecordConsumer(
            _client, new() { GroupId = "g", OffsetReset = OffsetReset.Earliest, MaxPollInterval = TimeSpan.FromMilliseconds(200) });
        var calls = 0;
        consumer.OnAssigned = _ => Interlocked.Increment(ref calls) == 1 ? Task.Delay(Timeout.Infinite) : Task.CompletedTask;
        consumer.Subscribe(["t"]);
        await Assert.ThrowsAsync<TimeoutException>(() => consumer.NextAsync(None).AsTask().WaitAsync(MaxWait));
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task A_consumer_closes_although_a_callback_never_returns()
    {
        ScriptGroup();
        await using var client = new KafkaClient(_broker.ClientOptions with { RetryTimeout = TimeSpan.FromMilliseconds(200) });
        var consumer = new RecordConsumer(client, new() { GroupId = "g" });
        var called = new TaskCompletionSource();
        using var isClosed = new ManualResetEventSlim();
        consumer.OnAssigned = _ =>
        {
            called.SetResult();
            isClosed.Wait();
            return Task.CompletedTask;
        };
        consumer.Subscribe(["t"]);
        await called.Task.WaitAsync(MaxWait);
        await consumer.DisposeAsync().AsTask().WaitAsync(MaxWait);
        isClosed.Set();
    }

    [Fact]
    public async Task A_removed_member_also_loses_the_partitions_that_it_was_about_to_get()
    {
        Append("a");
        var joins = 0;
        var mustMove = false;
        var hasMoved = false;
        _broker.On<ConsumerGroupHeartbeatRequest, GroupHeartbeatResponse>(request =>
        {
            var response = new GroupHeartbeatResponse { MemberId = request.MemberId, MemberEpoch = 4, HeartbeatIntervalMs = 10 };
            if (request.MemberEpoch == 0)
            {
                joins++;
                return response with { Assignment = [new(FakeBroker.TopicId, [0])] };
            }
            if (hasMoved && joins == 1) return response with { ErrorCode = ErrorCode.UnknownMemberId };
            if (!mustMove || hasMoved) return response;
            hasMoved = true;
            return response with { Assignment = [new(FakeBroker.TopicId, [1])] };
        });
        await using var consumer = new RecordConsumer(_client, new() { GroupId = "g", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe(["t"]);
        await consumer.NextAsync(None).AsTask().WaitAsync(MaxWait);
        mustMove = true;
        await UntilAsync(() => joins == 2 && consumer.Assigned.Contains(T0));
        Assert.Equal([T0], consumer.Assigned);
    }

    [Fact]
    public async Task A_loop_that_waits_for_records_ends_when_the_consumer_is_disposed()
    {
        var consumer = await AssignedAsync(new());
        var reading = consumer.NextAsync(None).AsTask();
        await consumer.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading.WaitAsync(MaxWait));
    }

    [Fact]
    public async Task A_commit_is_not_repeated_after_the_partition_was_lost()
    {
        Append("a");
        await using var consumer = await AssignedAsync(new() { GroupId = "g", AutoCommit = false }, start: 0);
        await ReadAsync(consumer, 1);
        _broker.On<OffsetCommitRequest, OffsetCommitResponse>(_ =>
        {
            consumer.Partitions.Remove([T0]);
            return new([new("t", [new(0, ErrorCode.StaleMemberEpoch)])]);
        });
        var error = await Assert.ThrowsAsync<KafkaException>(() => consumer.CommitAsync(None).WaitAsync(MaxWait));
        Assert.Equal(ErrorCode.StaleMemberEpoch, error.Code);
        Assert.Single(_broker.Requests, request => request.Key == ApiKey.OffsetCommit);
    }

    [Fact]
    public async Task A_deleted_topic_does_not_hide_that_the_commit_for_another_one_must_be_repeated()
    {
        var errors = new Queue<ErrorCode>([ErrorCode.NotCoordinator, ErrorCode.None]);
        _broker.On<OffsetCommitRequest, OffsetCommitResponse>(
            _ => new([new("", [new(0, ErrorCode.UnknownTopicId)], new(1)), new("", [new(0, errors.Dequeue())], new(2))]));
        var error = await Assert.ThrowsAsync<KafkaException>(() => GroupOffsets.CommitAsync(
            new(_client, "g"), Committer.NoMember, new Dictionary<TopicPartition, Offset> { [new("deleted", 0)] = new(1), [T0] = new(1) },
            None, topicIds: new() { ["deleted"] = new(1), ["t"] = new(2) }));
        Assert.Equal(ErrorCode.UnknownTopicId, error.Code);
        Assert.Empty(errors);
    }

    [Fact]
    public async Task A_member_whose_join_is_not_answered_leaves_when_it_is_closed()
    {
        var epochs = new ConcurrentQueue<int>();
        _broker.OnRaw(ApiKey.ConsumerGroupHeartbeat, frame =>
        {
            var wire = new WireReader(frame);
            var header = RequestHeader.Read(ref wire);
            var request = ConsumerGroupHeartbeatRequest.Read(ref wire, header.Version);
            epochs.Enqueue(request.MemberEpoch);
            return request.MemberEpoch == 0 ? [] : null;
        });
        await using (var consumer = new RecordConsumer(_client, new() { GroupId = "g" }))
        {
            consumer.Subscribe(["t"]);
            await UntilAsync(() => !epochs.IsEmpty);
        }
        Assert.Equal([0, -1], epochs.ToArray());
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    /// <summary>Makes the broker the coordinator of a group with one member, which gets the partition.</summary>
    /// <param name="refuse">The error of a response, from the request and the epochs of all requests so far; null: none.</param>
    /// <returns>The epochs of the member's requests.</returns>
    private List<int> ScriptGroup(Func<ConsumerGroupHeartbeatRequest, Func<List<int>, ErrorCode>>? refuse = null)
    {
        var epochs = new List<int>();
        _broker.On<ConsumerGroupHeartbeatRequest, GroupHeartbeatResponse>(request =>
        {
            lock (epochs)
            {
                epochs.Add(request.MemberEpoch);
                var error = refuse?.Invoke(request)(epochs) ?? ErrorCode.None;
                return new()
                {
                    ErrorCode = error,
                    MemberId = request.MemberId,
                    MemberEpoch = request.MemberEpoch < 0 ? request.MemberEpoch : 4,
                    HeartbeatIntervalMs = 10,
                    Assignment = request.MemberEpoch == 0 && error == ErrorCode.None ? [new(FakeBroker.TopicId, [0])] : null,
                };
            }
        });
        return epochs;
    }

    private async Task<RecordConsumer> AssignedAsync(ConsumerOptions options, long start = -1)
    {
        var consumer = new RecordConsumer(_client, options);
        await consumer.AssignAsync(new Dictionary<TopicPartition, Offset> { [T0] = new(start) }, None);
        return consumer;
    }

    /// <summary>Receives the first record as one that is finished later.</summary>
    private static async Task TrackAsync(RecordConsumer consumer)
    {
        var records = await consumer.NextAsync(None).AsTask().WaitAsync(MaxWait);
        Assert.True(records.MoveNext());
        consumer.Partitions.Track(records, records.Current.Offset);
        records.Accept(records.Current.Offset);
    }

    private static async Task<List<string>> ReadAsync(RecordConsumer consumer, int count)
    {
        using var limit = new CancellationTokenSource(MaxWait);
        var values = new List<string>();
        while (values.Count < count)
            values.AddRange(
                (await consumer.PollAsync(TimeSpan.FromSeconds(1), limit.Token)).Select(r => Encoding.UTF8.GetString(r.Value!)));
        return values;
    }

    private void Append(params string[] values)
    {
        using var builder = new RecordBatchBuilder(new() { BaseOffset = new(_logEnd) });
        foreach (var value in values) builder.Append(1, OptionalBytes.Null, Encoding.UTF8.GetBytes(value));
        _logEnd += values.Length; // First, because the broker's threads refuse to read at an offset above it.
        _log = [.. _log, .. builder.Build()];
    }

    private static byte[] Batch(long offset, string value, long producer)
    {
        using var builder = new RecordBatchBuilder(new()
        {
            BaseOffset = new(offset),
            ProducerId = producer,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = true,
        });
        builder.Append(1, OptionalBytes.Null, Encoding.UTF8.GetBytes(value));
        return builder.Build();
    }

    private static byte[] Control(long offset, ControlRecordType type, long producer)
    {
        var batch = new ControlRecord(type, 0).ToBatch(1, producer, 0);
        RecordBatchPatch.AssignOffset(batch, new(offset), Epoch.Zero);
        return batch;
    }

    private FetchResponse Fetch(FetchRequest request)
    {
        var from = request.Topics.Single().Partitions.Single().FetchOffset.Value;
        var head = new FetchResponse.PartitionHead
        {
            Index = 0,
            HighWatermark = new(_logEnd),
            ErrorCode = from < _logStart || from > _logEnd ? ErrorCode.OffsetOutOfRange : ErrorCode.None,
            AbortedTransactions = request.IsolationLevel == IsolationLevel.ReadCommitted ? [new(7, Offset.Zero)] : null,
        };
        return new()
        {
            Responses = [new("t", TopicId.None, [new(head, head.ErrorCode == ErrorCode.None ? From(from) : default)])],
        };
    }

    private byte[] From(long offset)
    {
        foreach (var slice in new RecordBatches(_log))
            if (slice.Header.LastOffset.Value >= offset) return _log[slice.Position..];
        return [];
    }
}
