using ActorBroker.Core.Sinks;
using ActorBroker.Protocol.Records;
using ActorBroker.Threads;
using Akka.Dispatch;

namespace ActorBroker.Sinks;

/// <summary>Finds the schemas for the batches of one partition, one batch at a time. A file is never corrected later, so the sink waits
/// instead of writing records undecoded that it could decode soon.</summary>
/// <param name="schemas">Null if this broker has no schema registry.</param>
internal sealed class TypedBatches(Sink sink, ISinkSchemas? schemas, MessageDispatcher threads)
{
    public const string NoRegistry = "typed columns require the schema registry on every broker. Start them with --schema-registry 8081";

    /// <summary>With the delays of <see cref="SinkRetries"/>, this is about a minute. A wrong ID must not stall the sink forever.</summary>
    private const int MaxWaitsForMirror = 8;

    private const int MaxExpiredIds = 1_000;

    /// <summary>The IDs that the mirror didn't bring in time. Later batches don't wait for them again.</summary>
    private readonly HashSet<string> _expiredIds = [];

    /// <summary>The attempts of the current batch that have failed because a mirror might still bring a schema.</summary>
    private int _waitsForMirror;

    /// <exception cref="IOException">The batch must be retried later.</exception>
    public async Task<IValueDecoder> DecoderForAsync(List<RecordCopy> records, CancellationToken stopped)
    {
        if (schemas is null) throw new IOException(NoRegistry);
        var decoder = await threads.RunAsync(() => schemas.DecoderFor(records, sink.Subjects)).ConfigureAwait(false);
        if (decoder.LacksSchemas)
        {
            if (await schemas.RefreshAsync(stopped).ConfigureAwait(false) is { } problem)
                throw new IOException($"the schema registry is unavailable: {problem}");
            decoder = await threads.RunAsync(() => schemas.DecoderFor(records, sink.Subjects)).ConfigureAwait(false);
        }
        if (schemas.IsMirrored && !decoder.UnknownIds.All(_expiredIds.Contains))
        {
            _waitsForMirror++;
            if (_waitsForMirror <= MaxWaitsForMirror)
                throw new IOException("a record uses a schema that the mirror of the schema registry has not copied yet");
            Expire([.. decoder.UnknownIds.Take(MaxExpiredIds)]);
        }
        _waitsForMirror = 0;
        return decoder;
    }

    private void Expire(List<string> ids)
    {
        if (_expiredIds.Count + ids.Count > MaxExpiredIds) _expiredIds.Clear();
        _expiredIds.UnionWith(ids);
    }
}
