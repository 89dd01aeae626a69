namespace ActorBroker.Core.Metadata;

/// <summary>The controller's last events, for brokers that lack no more than these.</summary>
internal sealed class MetadataHistory(int maxEvents)
{
    private readonly Queue<MetadataEvent> _events = new();

    /// <summary>The version of the image after the last event.</summary>
    public long End { get; private set; }

    public long Start => End - _events.Count;

    /// <summary>Starts at this version, without earlier events.</summary>
    public void Begin(long version)
    {
        _events.Clear();
        End = version;
    }

    public void Add(MetadataEvent change)
    {
        _events.Enqueue(change);
        End++;
        if (_events.Count > maxEvents) _events.Dequeue();
    }

    /// <returns>The events after that version, or null if the history does not have them all.</returns>
    public MetadataDelta? Since(long version) =>
        version < Start || version > End ? null : new MetadataDelta(version, [.. _events.Skip((int)(version - Start))]);
}
