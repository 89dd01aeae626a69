using ActorBroker.Client;
using ActorBroker.Persistence.Topics;

namespace ActorBroker.Persistence.Queries;

/// <summary>Lets all queries on a topic share their fetches and connections. The class is thread-safe.</summary>
/// <remarks>A query reads from the oldest feed whose window covers its position, and opens a new feed if there is none. So the queries at
/// the end of the topic share one feed, a query that falls behind leaves it, and one that catches up joins it again. A feed fetches only
/// while a query waits for it, and closes when its last query leaves.</remarks>
internal sealed class SharedReads(KeyedTopic topic)
{
    /// <summary>How long a query waits for the ends of partitions that it does not need.</summary>
    private static readonly TimeSpan EndsTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Guards the feeds, their windows, and the cursors that are attached to them.</summary>
    private readonly object _gate = new();

    /// <summary>The open feeds, oldest first.</summary>
    private readonly List<Feed> _feeds = [];

    public KeyedTopic Topic => topic;

    /// <summary>Waits for the records after a cursor, and advances it. After an exception, the caller must release the cursor.</summary>
    /// <returns>The records, which may be none. Null means that no feed has the position and the caller wants no new one.</returns>
    public async Task<List<JournalRecord>?> ReadAsync(ReadCursor cursor, OpenReader open, CancellationToken cancellation)
    {
        for (long[]? ends = null; ;)
        {
            Task? arrival = null;
            lock (_gate)
            {
                var feed = _feeds.Find(each => each.Window.Covers(cursor.Next));
                var mayWait = feed is not null || MayOpen(cursor, open);
                if (mayWait && ends is not null) feed ??= Open(cursor, ends);
                Attach(cursor, feed);
                if (!mayWait) return null;
                if (feed?.Window.Read(cursor) is { } records) return records;
                if (feed is not null) arrival = WaitAsync(feed, cursor);
            }
            ends = null;
            if (arrival is not null) await arrival.WaitAsync(cancellation);
            else ends = await EndsAsync(cancellation);
        }
    }

    public void Release(ReadCursor cursor)
    {
        lock (_gate) Attach(cursor, null);
    }

    /// <summary>Returns the end of each partition. If one is unavailable, all are <see cref="ReadCursor.NotRead"/>, so that the new feed
    /// reads only the partitions that its query needs.</summary>
    private async Task<long[]> EndsAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(EndsTimeout);
        try
        {
            return await topic.EndsAsync(limit.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or KafkaException && !cancellation.IsCancellationRequested)
        {
            // The feed's reader reports any failure that concerns the query's own partitions.
            return [.. Enumerable.Repeat(ReadCursor.NotRead, topic.Options.Partitions)];
        }
    }

    private bool MayOpen(ReadCursor cursor, OpenReader open) =>
        open is OpenReader.Always || (open is OpenReader.UnlessBehind && !_feeds.Exists(feed => feed.Window.IsAheadOf(cursor.Next)));

    /// <summary>A feed also reads the partitions that its first query does not need, so that other queries can join it.</summary>
    private Feed Open(ReadCursor cursor, long[] ends)
    {
        long[] starts = [.. cursor.Next.Select((next, partition) => next == ReadCursor.NotRead ? ends[partition] : next)];
        var feed = new Feed(new(starts));
        _feeds.Add(feed);
        _ = Task.Run(() => RunAsync(feed, starts)); // It passes its failure to the waiting queries.
        return feed;
    }

    private void Attach(ReadCursor cursor, Feed? feed)
    {
        if (cursor.Window == feed?.Window) return;
        if (_feeds.Find(each => each.Window == cursor.Window) is { } previous)
        {
            previous.Waiters.Remove(cursor);
            if (--previous.Cursors == 0) Close(previous);
        }
        cursor.Window = feed?.Window;
        cursor.NextChunk = 0;
        if (feed is not null) feed.Cursors++;
    }

    private void Close(Feed feed)
    {
        _feeds.Remove(feed);
        _ = feed.Closing.CancelAsync(); // The callbacks only end the waits of RunAsync, and must not run under the lock.
    }

    private static Task WaitAsync(Feed feed, ReadCursor cursor)
    {
        var arrival = feed.Waiters.Add(cursor);
        feed.Demand.TrySetResult();
        return arrival;
    }

    private async Task RunAsync(Feed feed, long[] starts)
    {
        var closing = feed.Closing.Token;
        try
        {
            await using var reader = new ChunkReader(topic, starts);
            while (true)
            {
                await feed.Demand.Task.WaitAsync(closing);
                Publish(feed, await reader.ReadAsync(closing));
            }
        }
        catch (Exception e) // The waiting queries fail with it. The others open a new feed, and a closed feed has no queries.
        {
            lock (_gate)
            {
                _feeds.Remove(feed);
                feed.Waiters.FailAll(e);
            }
        }
    }

    private void Publish(Feed feed, RecordChunk chunk)
    {
        lock (_gate)
        {
            // If an older feed has this position too, even the queries without new records wake up, to move there.
            var isRedundant = _feeds.Find(each => each.Window.Covers(feed.Window.Ends)) != feed;
            foreach (var cursor in isRedundant ? feed.Waiters.WakeAll() : feed.Waiters.WakeFor(chunk)) feed.Window.SkipToEnd(cursor);
            feed.Window.Add(chunk);
            if (feed.Waiters.IsEmpty) feed.Demand = Feed.NoDemand();
        }
    }

    /// <summary>One reader with its latest records and its queries.</summary>
    private sealed class Feed(RecordWindow window)
    {
        public RecordWindow Window => window;

        public WaitingQueries Waiters { get; } = new();

        /// <summary>It has no timer and no links, so it needs no disposal.</summary>
        public CancellationTokenSource Closing { get; } = new();

        /// <summary>Completes when a query waits. Only the feed's own loop replaces it.</summary>
        public TaskCompletionSource Demand { get; set; } = NoDemand();

        /// <summary>The number of cursors that are attached to the window.</summary>
        public int Cursors { get; set; }

        public static TaskCompletionSource NoDemand() => new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
