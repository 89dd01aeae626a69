using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Rest;

/// <param name="Name">The name that the program has chosen.</param>
/// <param name="IsShare">True if the member has a <see cref="ShareReader"/>, false if it has a <see cref="RecordConsumer"/>.</param>
internal readonly record struct RestMember(string Group, string Name, bool IsShare = false);

/// <summary>The group members with which a user reads over HTTP. They stay between requests, and leave their groups when the requests
/// stop.</summary>
internal sealed class RestMembers : IAsyncDisposable
{
    /// <summary>Limits the members of all users. Above it, only a user with few members gets another one, up to twice the limit.</summary>
    private const int MaxMembers = 1000;

    private const int FewMembers = 10;
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private static int _all; // This counts the members of all users.

    private readonly ConcurrentDictionary<RestMember, Session> _sessions = new();
    private readonly KafkaClient _client;
    private readonly ITimer _timer;

    public RestMembers(KafkaClient client)
    {
        _client = client;
        _timer = client.Options.Time.CreateTimer(_ => RemoveIdle(), null, IdleTimeout, IdleTimeout / 4);
    }

    /// <summary>Reads the member's next records. If they can't be sent, the member leaves its group, so that no commit skips
    /// them.</summary>
    /// <param name="answer">Sends the records to the program.</param>
    /// <exception cref="BadHttpRequestException">There are too many members, or the member reads another topic.</exception>
    /// <exception cref="KafkaException">There is no such topic.</exception>
    public Task ReadAsync(
        RestMember member, string topic, int max, TimeSpan wait, Func<RecordJson[], Task> answer, CancellationToken cancellation) =>
        PollAsync<RecordConsumer>(
            member, topic,
            async (session, consumer) =>
            {
                var records = await consumer.PollAsync(wait, cancellation, max);
                if (records.Count == 0) await RequireAsync(topic, cancellation);
                session.HasLeft = records.Count > 0; // The member counts as left until the answer is sent, in case the sending fails.
                await answer([.. records.Select(RecordJson.Of)]);
                cancellation.ThrowIfCancellationRequested(); // Writing to a closed connection does not fail.
                session.HasLeft = false;
            },
            cancellation);

    /// <summary>Acquires the next records of a member of a share group. It releases the last records that have no answer, because the
    /// program may never have received them.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async Task<List<AcquiredRange>> AcquireAsync(
        RestMember member, string topic, int max, TimeSpan wait, CancellationToken cancellation)
    {
        List<AcquiredRange> records = [];
        await PollAsync<ShareReader>(
            member, topic,
            async (_, reader) =>
            {
                foreach (var open in reader.Held) open.Answer ??= AcknowledgeType.Release;
                using var over = new CancellationTokenSource(wait, _client.Options.Time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
                try
                {
                    records = await reader.ReceiveAsync(max, either.Token);
                }
                catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
                {
                    await RequireAsync(topic, cancellation);
                }
            },
            cancellation);
        return records;
    }

    /// <exception cref="BadHttpRequestException">There is no such member; perhaps it was idle.</exception>
    public Task CommitAsync(RestMember member, CancellationToken cancellation) => SessionOf(member).UseAsync<RecordConsumer>(
        async consumer =>
        {
            consumer.FinishRead();
            await consumer.CommitAsync(cancellation);
        },
        cancellation);

    /// <param name="answer">Gives the answers to the records that the reader holds.</param>
    /// <inheritdoc cref="CommitAsync"/>
    public Task AcknowledgeAsync(RestMember member, Action<ShareReader> answer, CancellationToken cancellation) =>
        SessionOf(member).UseAsync<ShareReader>(
            reader =>
            {
                answer(reader);
                return reader.AcknowledgeAsync(CancellationToken.None); // A cancelled request would end the share session.
            },
            cancellation);

    public async Task RemoveAsync(RestMember member)
    {
        if (_sessions.TryRemove(member, out var session)) await session.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        await Task.WhenAll(_sessions.Keys.Select(RemoveAsync));
    }

    private async Task PollAsync<TReader>(
        RestMember member, string topic, Func<Session, TReader, Task> poll, CancellationToken cancellation)
    {
        if (Volatile.Read(ref _all) >= (_sessions.Count < FewMembers ? 2 * MaxMembers : MaxMembers) && !_sessions.ContainsKey(member))
            throw new BadHttpRequestException(
                $"The limit of {MaxMembers} HTTP group members has been reached", StatusCodes.Status429TooManyRequests);
        var session = _sessions.GetOrAdd(member, _ => new(topic, () => CreateReader(member, topic), _client.Options.Time));
        if (session.Topic != topic)
            throw new BadHttpRequestException(
                $"This member is already reading topic '{session.Topic}'. Use a different member name for '{topic}'.");
        try
        {
            await session.UseAsync<TReader>(reader => poll(session, reader), cancellation);
        }
        catch (Exception e) when (session.HasLeft || e is KafkaException
        {
            Code: ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition
                or ErrorCode.GroupIdNotFound or ErrorCode.GroupMaxSizeReached,
        })
        {
            // Members that can't read must not keep out others. A later request may have started another session with this name.
            if (_sessions.TryRemove(KeyValuePair.Create(member, session))) await session.DisposeAsync();
            throw;
        }
    }

    /// <summary>A poll without records checks the topic, because it may be mistyped.</summary>
    private async Task RequireAsync(string topic, CancellationToken cancellation) =>
        (await _client.RefreshAsync([topic], cancellation)).RequireTopic(topic);

    private Session SessionOf(RestMember member) => _sessions.GetValueOrDefault(member) ?? throw new BadHttpRequestException(
        "Unknown member. Members are removed from their group after one minute of inactivity.", StatusCodes.Status404NotFound);

    private IAsyncDisposable CreateReader(RestMember member, string topic)
    {
        var options = ConsumeEndpoints.Options with { GroupId = member.Group };
        IAsyncDisposable reader = member.IsShare ? new ShareReader(_client, options, [topic]) : new RecordConsumer(_client, options);
        (reader as RecordConsumer)?.Subscribe([topic]);
        Interlocked.Increment(ref _all);
        return reader;
    }

    private void RemoveIdle()
    {
        foreach (var (member, session) in _sessions)
            if (session.Idle > IdleTimeout) _ = RemoveAsync(member);
    }

    /// <summary>The consumer of a member. One request at a time uses it.</summary>
    private sealed class Session(string topic, Func<IAsyncDisposable> create, TimeProvider time) : IAsyncDisposable
    {
        private readonly SemaphoreSlim _turn = new(1, 1);
        private readonly Lazy<IAsyncDisposable> _consumer = new(create);
        private long _usedAt = time.GetTimestamp(); // The value is long.MaxValue while a request uses the session.

        public string Topic => topic;

        /// <summary>True if the session serves no further request. Only the request that has the turn sets it.</summary>
        public bool HasLeft { get; set; }

        public TimeSpan Idle =>
            Volatile.Read(ref _usedAt) is var usedAt && usedAt == long.MaxValue ? TimeSpan.Zero : time.GetElapsedTime(usedAt);

        /// <exception cref="BadHttpRequestException">The member has left while the request waited for its turn.</exception>
        public async Task UseAsync<TReader>(Func<TReader, Task> use, CancellationToken cancellation)
        {
            await _turn.WaitAsync(cancellation);
            Volatile.Write(ref _usedAt, long.MaxValue);
            try
            {
                if (HasLeft) throw new BadHttpRequestException("The member has left its group", StatusCodes.Status409Conflict);
                await use((TReader)_consumer.Value);
            }
            finally
            {
                Volatile.Write(ref _usedAt, time.GetTimestamp());
                _turn.Release();
            }
        }

        public async ValueTask DisposeAsync()
        {
            await _turn.WaitAsync();
            HasLeft = true;
            _turn.Release();
            if (!_consumer.IsValueCreated) return;
            try
            {
                await _consumer.Value.DisposeAsync();
            }
            finally
            {
                Interlocked.Decrement(ref _all);
            }
        }
    }
}
