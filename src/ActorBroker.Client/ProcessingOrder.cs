namespace ActorBroker.Client;

/// <summary>Which records <see cref="Consumer{T}.ProcessAsync"/> processes one after the other.</summary>
public enum ProcessingOrder
{
    /// <summary>Records with the same key are processed in order. Records without a key have no order.</summary>
    Key,

    /// <summary>All records of a partition are processed in order.</summary>
    Partition,
}
