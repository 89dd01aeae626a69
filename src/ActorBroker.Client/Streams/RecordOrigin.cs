using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Streams;

/// <summary>A record that a source has emitted, and the progress of its results. The lock of <see cref="OpenRecords"/> guards all
/// fields.</summary>
/// <param name="partition">The partition as it was assigned when the consumer received the record.</param>
/// <param name="number">The position of the record among all records of the source.</param>
internal sealed class RecordOrigin(OpenRecords source, AssignedPartition partition, Offset offset, long number)
{
    public OpenRecords Source { get; } = source;

    public AssignedPartition Partition { get; } = partition;

    public Offset Offset { get; } = offset;

    public long Number { get; } = number;

    public OriginState State { get; set; }

    /// <summary>The number of claims that hold the offset back. The emitted record itself has the first claim.</summary>
    public int Claims { get; set; } = 1;

    /// <summary>The number of these claims whose results a sink is sending.</summary>
    public int Sending { get; set; }

    /// <summary>The stream has asked for the next record or has ended with success, so no stage is still expanding this record.</summary>
    public bool IsPassed { get; set; }

    /// <summary>The results that wait for a transaction, or null if there are none.</summary>
    public List<object>? Results { get; set; }

    /// <summary>The timestamp of the first check that found this record at the head of its partition.</summary>
    public long? FirstSince { get; set; }

    /// <summary>The timestamp of the first check that found a later record at the sink while this one was missing.</summary>
    public long? OvertakenSince { get; set; }

    public override string ToString() => $"The record in {Partition.Id} at offset {Offset}";
}

internal enum OriginState
{
    Open,

    /// <summary>All results are known, and the offset may be committed.</summary>
    Complete,

    /// <summary>This source never commits the offset. The next owner of the partition reads the record again.</summary>
    Abandoned,
}

/// <summary>The hold that one element of a stream has on the record from which it was derived. The offset waits for all claims.</summary>
internal sealed class Claim(RecordOrigin origin)
{
    public RecordOrigin Origin { get; } = origin;

    /// <summary>How many more times the stream must turn the element into a result, store it or drop it.</summary>
    public int Uses { get; set; } = 1;

    /// <summary>The number of enumerations of the element's results that have not ended.</summary>
    public int Expansions { get; set; }

    public bool Holds => Uses > 0 || Expansions > 0;
}
