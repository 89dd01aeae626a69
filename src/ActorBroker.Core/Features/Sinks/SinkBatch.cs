using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Sinks;

/// <summary>Decides where a batch of a sink ends. The decision depends only on the records, so a repetition has the same result.</summary>
/// <param name="maxRecords">The limit of the sink, or a lower limit after a refusal.</param>
internal sealed class SinkBatch(Sink sink, int maxRecords)
{
    /// <summary>Each date needs a file and a flush, so records with random timestamps must not make a batch take minutes.</summary>
    public const int MaxDates = 32;

    /// <summary>A record counts with this many bytes beside its content, because empty records need memory too.</summary>
    private const int RecordOverheadBytes = 32;

    private readonly HashSet<DateOnly> _dates = [];
    private long _bytes;

    public int Records { get; private set; }

    public bool IsFull => Records >= maxRecords || _bytes >= sink.BatchBytes || _dates.Count >= MaxDates;

    public void Add(in RecordView record)
    {
        Records++;
        _bytes += record.Length + RecordOverheadBytes;
        if (sink.Format is not null) _dates.Add(SinkFiles.DateOf(record.TimestampMs));
    }
}
