namespace ActorBroker.Streams.Stores;

/// <summary>Sorted keys with values, as bytes. One thread at a time uses a store.</summary>
internal interface IStateStore
{
    /// <summary>Returns the first entries whose keys are at least <paramref name="from"/> and below <paramref name="to"/>.</summary>
    /// <exception cref="IOException">The store is damaged, or its disk has failed.</exception>
    List<(byte[] Key, byte[] Value)> Scan(byte[] from, byte[] to, int maxEntries);

    /// <summary>Writes all entries or none, in their order. A null value deletes its key. A crash may lose only the last writes.</summary>
    /// <exception cref="IOException">The store is damaged, or its disk is full or has failed.</exception>
    void Write(IEnumerable<(byte[] Key, byte[]? Value)> entries);
}
