using ActorBroker.Protocol;

namespace ActorBroker.Journal.Segments;

/// <summary>A transaction whose records a read_committed consumer must skip.</summary>
/// <param name="LastOffset">The offset of its abort marker.</param>
/// <param name="LastStableOffset">The last stable offset after the marker. All transactions that began before it had ended by then.</param>
internal readonly record struct AbortedTransaction(long ProducerId, Offset FirstOffset, Offset LastOffset, Offset LastStableOffset)
{
    /// <summary>False for a marker that ended no transaction in this log.</summary>
    public bool HasRecords => FirstOffset < LastOffset;
}
