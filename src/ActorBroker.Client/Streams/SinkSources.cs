using Akka;

namespace ActorBroker.Client.Streams;

/// <summary>The sources whose results one run of a sink has received. Only the sink's stage adds to them.</summary>
internal sealed class SinkSources
{
    private readonly List<OpenRecords> _sources = [];

    public OpenRecords Of(Claim result)
    {
        var source = result.Origin.Source;
        lock (_sources)
        {
            if (_sources.Contains(source)) return source;
            _sources.RemoveAll(known => known.IsClosed); // Each restart of a source adds an entry.
            _sources.Add(source);
        }
        return source;
    }

    /// <summary>Waits for the end of the sink, and reports it to the sources.</summary>
    public async Task<Done> EndAsync(Task<Done> sink)
    {
        try
        {
            return await sink.ConfigureAwait(false);
        }
        finally
        {
            lock (_sources)
                foreach (var source in _sources) source.EndSink(sink.IsCompletedSuccessfully);
        }
    }
}
