using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Configuration;
using ActorBroker.Core.Quotas;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Kafka;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Threads;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.Kafka;

public sealed class KafkaListenerTests : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly FakeProduceHandler _produce = new();
    private readonly FakeHandler _other = new();
    private readonly LogLines _log = new();
    private readonly List<RawClient> _clients = [];
    private KafkaListener? _listener;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var client in _clients) client.Dispose();
        if (_listener is not null) await _listener.DisposeAsync();
    }

    private KafkaListener Listen(
        Func<SocketOptions, SocketOptions>? change = null, Func<(int, int)>? limits = null, FileHandles? handles = null,
        Logins? logins = null, TimeProvider? time = null, MemoryBudget? memory = null)
    {
        var options = OptionsLoader.Load().Sockets;
        _listener = new KafkaListener(
            "PLAINTEXT", new(IPAddress.Loopback, 0), change?.Invoke(options) ?? options,
            new ApiHandlers(_produce, [_other]) { Memory = memory ?? MemoryBudget.Unlimited() }, time ?? TimeProvider.System, _log)
        {
            Limits = limits ?? (() => (int.MaxValue, int.MaxValue)),
            Handles = handles ?? FileHandles.OfProcess,
            Logins = logins,
        };
        _listener.Start();
        return _listener;
    }

    private static MemoryBudget Budget(MemoryUse limited, long bytes) => new(use => use == limited ? bytes : long.MaxValue);

    /// <summary>Time passes until the condition holds.</summary>
    private static Task UntilLaterAsync(FakeTimeProvider time, Func<bool> condition) => UntilAsync(() =>
    {
        if (condition()) return true;
        time.Advance(TimeSpan.FromSeconds(1));
        return false;
    });

    private async Task<RawClient> ConnectAsync()
    {
        var client = await RawClient.ConnectAsync((_listener ?? Listen()).Address);
        _clients.Add(client);
        return client;
    }

    [Fact]
    public async Task Produce_requests_are_answered_in_their_order_even_if_a_later_append_completes_first()
    {
        _produce.Park = true;
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Produce(1), RawClient.Produce(2), RawClient.Produce(3));
        await UntilAsync(() => _produce.Parked.Count == 3);
        var parts = _produce.Parked.ToArray();
        parts[2].Appended(new(3), Offset.Zero);
        parts[1].Appended(new(2), Offset.Zero);
        Assert.Equal(0, client.Socket.Available);
        parts[0].Appended(new(1), Offset.Zero);
        Assert.Equal("1, 2, 3", await client.ReceiveCorrelationIdsAsync(3));
    }

    [Fact]
    public async Task Another_request_waits_for_the_Produce_requests_before_it()
    {
        _produce.Park = true;
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Produce(1), RawClient.ApiVersions(2), RawClient.Produce(3));
        await UntilAsync(() => _produce.Parked.Count == 1);
        Assert.Equal(0, _other.Handled);
        _produce.Park = false;
        _produce.Parked.TryDequeue(out var part);
        part!.Appended(Offset.Zero, Offset.Zero);
        Assert.Equal("1, 2, 3", await client.ReceiveCorrelationIdsAsync(3));
    }

    [Fact]
    public async Task A_Produce_request_waits_for_another_request_before_it()
    {
        var hold = new TaskCompletionSource();
        _other.Until = hold.Task;
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.ApiVersions(1), RawClient.Produce(2));
        await UntilAsync(() => _other.Handled == 1);
        Assert.Equal(0, _produce.Started);
        hold.SetResult();
        Assert.Equal("1, 2", await client.ReceiveCorrelationIdsAsync(2));
    }

    [Fact]
    public async Task The_number_of_unanswered_Produce_requests_is_limited()
    {
        _produce.Park = true;
        Listen(o => o with { PipelinedRequests = 4 });
        var client = await ConnectAsync();
        for (var i = 1; i <= 10; i++) await client.SendAsync(RawClient.Produce(i));
        await UntilAsync(() => _produce.Started == 4);
        for (var i = 1; i <= 10; i++)
        {
            await UntilAsync(() => !_produce.Parked.IsEmpty && _produce.Started >= i); // The handler parks the request before it counts it.
            Assert.InRange(_produce.Started, i, i + 3);
            _produce.Parked.TryDequeue(out var part);
            part!.Appended(Offset.Zero, Offset.Zero);
            Assert.Equal(i, await client.ReceiveCorrelationIdAsync());
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4096)]
    [InlineData(70_000)]
    [InlineData(3_000_000)]
    public async Task Requests_of_any_size_are_received_in_pieces_of_any_size(int recordBytes)
    {
        var client = await ConnectAsync();
        var request = RawClient.Produce(1, recordBytes: recordBytes);
        var all = request.Concat(RawClient.Produce(2, recordBytes: recordBytes)).Concat(RawClient.ApiVersions(3)).ToArray();
        var random = new Random(recordBytes);
        for (var sent = 0; sent < all.Length;)
        {
            var piece = Math.Min(all.Length - sent, random.Next(1, Math.Max(2, recordBytes / 3)));
            await client.Socket.SendAsync(all.AsMemory(sent, piece));
            sent += piece;
        }
        Assert.Equal("1, 2, 3", await client.ReceiveCorrelationIdsAsync(3));
    }

    [Fact]
    public async Task Thousands_of_small_requests_that_are_sent_at_once_are_answered()
    {
        var client = await ConnectAsync();
        var sending = client.SendAsync([.. Enumerable.Range(1, 5000).Select(i => RawClient.Produce(i, recordBytes: i % 300))]);
        for (var i = 1; i <= 5000; i++) Assert.Equal(i, await client.ReceiveCorrelationIdAsync());
        await sending;
        await UntilAsync(() => _listener!.Buffers.UsedBytes <= 512 << 10);
    }

    [Fact]
    public async Task A_connection_with_half_a_request_is_closed_when_it_is_idle()
    {
        var time = new FakeTimeProvider();
        Listen(o => o with { MaxIdle = TimeSpan.FromSeconds(3) }, time: time);
        var silent = await ConnectAsync();
        await silent.Socket.SendAsync(RawClient.Produce(1, recordBytes: 90_000).AsMemory(0, 5_000));
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Produce(7));
        Assert.Equal(7, await client.ReceiveCorrelationIdAsync());
        var closed = silent.IsClosedByBrokerAsync();
        await UntilLaterAsync(time, () => closed.IsCompleted);
        Assert.True(await closed);
    }

    [Fact]
    public async Task A_large_request_that_arrives_byte_by_byte_does_not_keep_its_memory()
    {
        var time = new FakeTimeProvider();
        Listen(o => o with { MaxIdle = TimeSpan.FromSeconds(30) }, time: time);
        var slow = await ConnectAsync();
        await slow.Socket.SendAsync(RawClient.Produce(1, recordBytes: 900_000).AsMemory(0, 5_000));
        var closed = slow.IsClosedByBrokerAsync();
        await UntilLaterAsync(time, () =>
        {
            slow.Socket.Send([0], SocketFlags.None, out _);
            return closed.IsCompleted;
        });
        Assert.True(await closed);
    }

    [Fact]
    public async Task A_connection_is_not_idle_while_the_client_waits_for_a_response()
    {
        var answer = new TaskCompletionSource();
        _other.Until = answer.Task;
        _produce.Park = true;
        var time = new FakeTimeProvider();
        Listen(o => o with { MaxIdle = TimeSpan.FromSeconds(3) }, time: time);
        var poller = await ConnectAsync();
        var producer = await ConnectAsync();
        await poller.SendAsync(RawClient.ApiVersions(1));
        await producer.SendAsync(RawClient.Produce(2));
        await UntilAsync(() => _other.Handled == 1 && _produce.Parked.Count == 1);
        // The client sends nothing for longer than the connection may be idle.
        var idle = (await ConnectAsync()).IsClosedByBrokerAsync();
        await UntilLaterAsync(time, () => idle.IsCompleted);
        Assert.True(await idle);
        answer.SetResult();
        foreach (var part in _produce.Parked) part.Appended(new(0), Offset.Zero);
        Assert.Equal(1, await poller.ReceiveCorrelationIdAsync());
        Assert.Equal(2, await producer.ReceiveCorrelationIdAsync());
        var closed = Task.WhenAll(poller.IsClosedByBrokerAsync(), producer.IsClosedByBrokerAsync());
        await UntilLaterAsync(time, () => closed.IsCompleted);
        Assert.All(await closed, Assert.True);
    }

    [Fact]
    public async Task A_connection_is_idle_while_the_client_does_not_read_a_response()
    {
        _other.AnswerEntries = 10_000_000;
        var time = new FakeTimeProvider();
        Listen(o => o with { MaxIdle = TimeSpan.FromSeconds(3) }, time: time);
        await (await ConnectAsync()).SendAsync(RawClient.ApiVersions(1));
        await UntilAsync(() => _other.Handled == 1);
        await UntilLaterAsync(time, () => _listener!.ConnectionCount == 0);
    }

    [Fact]
    public async Task The_broker_allocates_no_memory_for_bytes_that_have_not_arrived()
    {
        var client = await ConnectAsync();
        var claim = new byte[10];
        BinaryPrimitives.WriteInt32BigEndian(claim, 99 << 20);
        await client.Socket.SendAsync(claim.AsMemory());
        await UntilAsync(() => _listener!.Buffers.UsedBytes > 8 << 10);
        Assert.InRange(_listener!.Buffers.UsedBytes, 1, 2 << 20);
    }

    [Fact]
    public async Task Large_requests_stay_in_their_sockets_while_others_fill_the_memory()
    {
        _produce.Park = true;
        Listen(memory: Budget(MemoryUse.Requests, 600_000)); // The share of one address has room for two requests.
        var clients = new List<RawClient>();
        for (var i = 0; i < 6; i++) clients.Add(await ConnectAsync());
        var sending = clients.Select((client, i) => client.SendAsync(RawClient.Produce(i, recordBytes: 100_000)).AsTask())
            .ToArray();
        await UntilAsync(() => _produce.Parked.Count == 2);
        var small = await ConnectAsync();
        await small.SendAsync(RawClient.Produce(7, recordBytes: 100)); // Small requests do not count.
        await UntilAsync(() => _produce.Parked.Count == 3);
        for (var answered = 0; answered < 7; answered++)
        {
            await UntilAsync(() => !_produce.Parked.IsEmpty);
            Assert.InRange(_produce.Parked.Count, 1, 3);
            _produce.Parked.TryDequeue(out var part);
            part!.Appended(Offset.Zero, Offset.Zero);
        }
        for (var i = 0; i < 6; i++) Assert.Equal(i, await clients[i].ReceiveCorrelationIdAsync());
        await Task.WhenAll(sending);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_above_its_share_of_memory_is_closed_and_all_memory_returns(bool needsLogin)
    {
        var sasl = OptionsLoader.Load(null, [new("listeners", "SASL_PLAINTEXT://127.0.0.1:0")]).Listeners[0].Sasl!;
        var use = needsLogin ? MemoryUse.Authentication : MemoryUse.Connections;
        var memory = Budget(use, 100_000);
        Listen(memory: memory, logins: needsLogin ? new(sasl, new MetadataCache(), TimeProvider.System, WorkPool.Real, _log) : null);
        var first = await ConnectAsync();
        await UntilAsync(() => memory[use].UsedBytes > 0);
        Assert.True(await (await ConnectAsync()).IsClosedByBrokerAsync());
        first.Dispose();
        await UntilAsync(() => memory.Pools.All(pool => pool.UsedBytes == 0));
    }

    [Fact]
    public async Task Clients_that_have_not_logged_in_do_not_fill_the_memory_for_large_requests()
    {
        var sasl = OptionsLoader.Load(null, [new("listeners", "SASL_PLAINTEXT://127.0.0.1:0")]).Listeners[0].Sasl!;
        Listen(
            memory: Budget(MemoryUse.Requests, 150_000),
            logins: new Logins(sasl, new MetadataCache(), TimeProvider.System, WorkPool.Real, NullLogger.Instance));
        var claim = new byte[10];
        BinaryPrimitives.WriteInt32BigEndian(claim, 400_000);
        await (await ConnectAsync()).Socket.SendAsync(claim.AsMemory());
        await UntilAsync(() => _listener!.Buffers.UsedBytes > 400_000); // The broker has read the size.
        var client = await ConnectAsync();
        var text = new string('x', 20_000);
        await client.SendAsync(RawClient.Request(ApiKey.ApiVersions, 3, 7, new ApiVersionsRequest(text, text)));
        Assert.Equal(7, await client.ReceiveCorrelationIdAsync());
    }

    [Theory]
    [InlineData(int.MaxValue)]
    [InlineData((100 << 20) + 1)]
    [InlineData(-1)]
    public async Task An_invalid_request_size_closes_the_connection_and_is_logged_with_client_and_cause(int size)
    {
        var client = await ConnectAsync();
        var frame = new byte[8];
        BinaryPrimitives.WriteInt32BigEndian(frame, size);
        await client.Socket.SendAsync(frame.AsMemory());
        Assert.True(await client.IsClosedByBrokerAsync());
        var address = client.Socket.LocalEndPoint!.ToString()!;
        await UntilAsync(() => _log.Lines.Any(l => l.Contains(address) && l.Contains($"request size {size}")));
    }

    [Fact]
    public async Task Requests_before_a_malformed_one_are_answered()
    {
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Produce(1), [0, 0, 0, 2, 1, 1]);
        Assert.Equal(1, await client.ReceiveCorrelationIdAsync());
        Assert.True(await client.IsClosedByBrokerAsync());
    }

    [Fact]
    public async Task Random_bytes_close_only_their_connection()
    {
        var client = await ConnectAsync();
        var random = new Random(4711);
        for (var i = 0; i < 300; i++)
        {
            using var other = await RawClient.ConnectAsync(_listener!.Address);
            var junk = new byte[random.Next(1, 200)];
            random.NextBytes(junk);
            if (i % 2 == 0 && junk.Length > 4) BinaryPrimitives.WriteInt32BigEndian(junk, junk.Length - 4);
            await other.Socket.SendAsync(junk.AsMemory());
            try
            {
                other.Socket.Shutdown(SocketShutdown.Send);
            }
            catch (SocketException)
            {
                // The broker has closed the connection already.
            }
            while ((await other.ReceiveAsync()).Length > 0)
            {
            }
        }
        await client.SendAsync(RawClient.Produce(5));
        Assert.Equal(5, await client.ReceiveCorrelationIdAsync());
        await UntilAsync(() => _listener!.ConnectionCount == 1);
        Assert.DoesNotContain(_log.Lines, l => l.StartsWith("Error", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_unsupported_version_of_ApiVersions_is_answered_in_version_0_and_of_other_APIs_closes_the_connection()
    {
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.ApiVersions(1, version: 99));
        var response = await client.ReceiveAsync();
        var wire = new WireReader(response.AsSpan(4));
        var answer = ApiVersionsResponse.Read(ref wire, version: 0);
        Assert.Equal((ErrorCode.UnsupportedVersion, ApiKey.ApiVersions), (answer.ErrorCode, answer.ApiKeys.Single().ApiKey));

        await client.SendAsync(RawClient.Request(ApiKey.Produce, 99, 2, new ApiVersionsRequest("", "")));
        Assert.True(await client.IsClosedByBrokerAsync());
    }

    [Fact]
    public async Task An_unknown_API_closes_the_connection()
    {
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Request((ApiKey)999, 0, 2, new ApiVersionsRequest("", "")));
        Assert.True(await client.IsClosedByBrokerAsync());
        await UntilAsync(() => _log.Lines.Any(l => l.Contains("999")));
    }

    [Fact]
    public async Task With_acks_0_there_is_no_response_and_an_error_closes_the_connection()
    {
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Produce(1, acks: 0), RawClient.Produce(2));
        Assert.Equal(2, await client.ReceiveCorrelationIdAsync());
        _produce.Park = true;
        await client.SendAsync(RawClient.Produce(3, acks: 0));
        await UntilAsync(() => _produce.Parked.Count == 1);
        _produce.Parked.TryDequeue(out var part);
        part!.Refused(ErrorCode.NotLeaderOrFollower);
        Assert.True(await client.IsClosedByBrokerAsync());
        await UntilAsync(() => _log.Lines.Any(l => l.Contains("acks=0")));
        Assert.StartsWith("Debug: ", _log.Lines.Single(l => l.Contains("acks=0")));
    }

    [Fact]
    public async Task Requests_of_a_client_that_reads_no_responses_are_not_read()
    {
        _other.AnswerEntries = 10_000;
        var client = await ConnectAsync();
        client.Socket.ReceiveBufferSize = 4096;
        var request = RawClient.ApiVersions(1);
        var blocked = false;
        client.Socket.Blocking = false;
        for (var i = 0; i < 5_000_000 && !blocked; i++)
        {
            var before = _other.Handled;
            try
            {
                client.Socket.Send(request);
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.WouldBlock)
            {
                await Task.Delay(100);
                blocked = _other.Handled == before;
            }
        }
        Assert.True(blocked, "The broker still reads from a client that does not read.");
        Assert.InRange(_listener!.Buffers.UsedBytes, 1, 1 << 20);
        var other = await ConnectAsync();
        await other.SendAsync(RawClient.Produce(9));
        Assert.Equal(9, await other.ReceiveCorrelationIdAsync());
    }

    [Fact]
    public async Task Two_thousand_idle_connections_need_little_memory()
    {
        Listen(o => o with { Backlog = 2048 });
        for (var i = 0; i < 2000; i++) await ConnectAsync();
        await UntilAsync(() => _listener!.ConnectionCount == 2000);
        Assert.InRange(_listener!.Buffers.UsedBytes, 1, 2000 * (8 << 10));
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Produce(9));
        Assert.Equal(9, await client.ReceiveCorrelationIdAsync());
    }

    [Theory]
    [InlineData("max.connections")]
    [InlineData("max.connections.per.ip")]
    public async Task Connections_above_a_limit_are_refused_until_one_is_closed_or_the_limit_grows(string key)
    {
        var limit = 2;
        Listen(limits: () => key == "max.connections" ? (limit, int.MaxValue) : (int.MaxValue, limit));
        var first = await ConnectAsync();
        await ConnectAsync();
        await UntilAsync(() => _listener!.ConnectionCount == 2);
        var third = await ConnectAsync();
        Assert.True(await third.IsClosedByBrokerAsync());
        await UntilAsync(() => _log.Lines.Any(l => l.Contains($"and {key} is 2")));
        first.Dispose();
        await UntilAsync(() => _listener!.ConnectionCount == 1);
        await AssertIsServedAsync(await ConnectAsync());
        limit = 3;
        await AssertIsServedAsync(await ConnectAsync());

        static async Task AssertIsServedAsync(RawClient client)
        {
            await client.SendAsync(RawClient.Produce(4));
            Assert.Equal(4, await client.ReceiveCorrelationIdAsync());
        }
    }

    [Fact]
    public async Task Connections_that_need_reserved_file_handles_are_refused_with_few_log_lines()
    {
        var handles = new FileHandles(limit: 100); // This process has more open.
        Listen(handles: handles);
        for (var i = 0; i < 20; i++) Assert.True(await (await ConnectAsync()).IsClosedByBrokerAsync());
        Assert.Equal(0, _listener!.ConnectionCount);
        Assert.Contains("ulimit -n (files and connections) is 100", Assert.Single(_log.Lines, l => l.Contains("Rejected")));
    }

    [Fact]
    public async Task Connections_that_do_not_speak_Kafkas_protocol_cause_few_log_lines()
    {
        Listen();
        for (var i = 0; i < 5; i++)
        {
            var client = await ConnectAsync();
            await client.SendAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
            Assert.True(await client.IsClosedByBrokerAsync());
        }
        Assert.Single(_log.Lines, l => l.Contains("is not using the Kafka protocol"));
    }

    [Fact]
    public async Task A_malformed_request_of_a_Kafka_client_is_logged_as_such()
    {
        Listen();
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Produce(1));
        await client.ReceiveAsync();
        await client.SendAsync([0, 0, 0, 1, 0]); // One byte is no header.
        Assert.True(await client.IsClosedByBrokerAsync());
        await UntilAsync(() => _log.Lines.Any(l => l.Contains("an invalid request from client")));
        Assert.DoesNotContain("..", _log.Lines.Single(l => l.Contains("an invalid request from client")));
    }

    [Fact]
    public async Task A_Produce_request_that_the_broker_fails_to_start_is_logged_as_such()
    {
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.ApiVersions(1));
        await client.ReceiveAsync();
        _produce.Fails = true;
        await client.SendAsync(RawClient.Produce(2));
        Assert.True(await client.IsClosedByBrokerAsync());
        await UntilAsync(() => _log.Lines.Any(l => l.Contains("failing to handle Produce version 7 from client raw")));
    }

    [Fact]
    public async Task A_stopped_listener_has_closed_its_connections_and_its_port()
    {
        var client = await ConnectAsync();
        await client.SendAsync(RawClient.Produce(1));
        await client.ReceiveAsync();
        await _listener!.DisposeAsync();
        Assert.True(await client.IsClosedByBrokerAsync());
        await using var again = new KafkaListener(
            "PLAINTEXT", _listener.Address, OptionsLoader.Load().Sockets, new ApiHandlers(_produce, [_other]), TimeProvider.System,
            NullLogger.Instance);
        Assert.Equal(_listener.Address, again.Address);
    }

    private sealed class LogLines : ILogger
    {
        private readonly System.Collections.Concurrent.ConcurrentQueue<string> _lines = new();

        public IEnumerable<string> Lines => _lines;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            _lines.Enqueue($"{logLevel}: {formatter(state, exception)} {exception}");
    }
}
