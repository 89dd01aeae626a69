using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Frames;

/// <summary>What a <see cref="Frame"/> knows about its bytes. Only the first three kinds are stored.</summary>
internal enum FrameKind : byte
{
    /// <summary>Each batch has a tag.</summary>
    Batches = 0,

    /// <summary>The bytes were already corrupt when they were framed, so the offsets must be repaired.</summary>
    Hole = 1,

    /// <summary>A hole whose abort markers are all known.</summary>
    CountedHole = 2,

    /// <summary>Stands in for corrupt frames. Its only tag is the sum of theirs, which the frames on both sides reveal.</summary>
    Summary,

    /// <summary>Bytes that no frame describes.</summary>
    Unknown,
}

/// <summary>The record of a few consecutive batches of a segment. The frames of a segment tile its bytes and its offsets.</summary>
/// <remarks>A tag is the CRC-32C of a batch's header, XOR its position. The header contains the CRC of the records, so the two cover every
/// byte. The timestamps, the digest and the aborts count from the segment's start, so the last frame summarizes the segment.</remarks>
internal struct Frame
{
    /// <summary>The size with the envelope. It divides a sector, so a disk writes a frame whole.</summary>
    public const int EntryBytes = 128;
    public const int ContentBytes = EntryBytes - Envelope.HeaderBytes;

    /// <summary>A frame takes no further batch at this size, which keeps the frames of large batches below 1.6 % of the log.</summary>
    public const int FullBytes = 8 << 10;

    private const int MaxBatches = 16;
    private const int TagsAt = ContentBytes - (MaxBatches * sizeof(uint));

    private TagArray _tags;

    public FrameKind Kind { get; set; }

    /// <summary>The number of tags.</summary>
    public int Count { get; private set; }

    /// <summary>The position of the first byte in the segment.</summary>
    public long Start { get; set; }

    /// <summary>The position after the last byte.</summary>
    public long End { get; set; }

    /// <summary>The <see cref="To"/> of the previous frame. After a compaction, the first batch may begin later.</summary>
    public Offset From { get; set; }

    /// <summary>The offset after the last record.</summary>
    public Offset To { get; set; }

    /// <summary>The leader epoch of all batches. For the other kinds, it is that of the last batch, if known.</summary>
    public Epoch Epoch { get; set; }

    /// <summary>The sum of the tags of all earlier frames.</summary>
    public uint DigestBefore { get; private set; }

    /// <summary>The number of abort markers up to <see cref="End"/>.</summary>
    public int Aborts { get; set; }

    /// <summary>The highest timestamp of the segment's first batch, or -1.</summary>
    public long FirstTimestampMs { get; private set; }

    /// <summary>The highest timestamp up to <see cref="End"/>, or -1.</summary>
    public long MaxTimestampMs { get; private set; }

    /// <summary>When the last batch was appended, by the broker's clock.</summary>
    public long WrittenMs { get; set; }

    public readonly bool IsHole => Kind is FrameKind.Hole or FrameKind.CountedHole;

    public readonly bool IsFull => Kind != FrameKind.Batches || Count == MaxBatches || End - Start >= FullBytes;

    /// <summary>The sum of the tags up to <see cref="End"/>.</summary>
    public readonly uint Digest
    {
        get
        {
            var digest = DigestBefore;
            for (var i = 0; i < Count; i++) digest += _tags[i];
            return digest;
        }
    }

    public static uint HeaderCrcOf(ReadOnlySpan<byte> batch) => Crc32C.Compute(batch[..RecordBatchHeader.SizeBytes]);

    public static uint TagOf(ReadOnlySpan<byte> batch, long position) => HeaderCrcOf(batch) ^ (uint)position;

    /// <summary>The summary of a segment without batches.</summary>
    public static Frame Empty(Offset baseOffset, long nowMs) =>
        new() { From = baseOffset, To = baseOffset, Epoch = Epoch.None, FirstTimestampMs = -1, MaxTimestampMs = -1, WrittenMs = nowMs };

    /// <summary>Returns the frame that stands in for the corrupt ones between two intact frames.</summary>
    public static Frame Between(in Frame before, in Frame after)
    {
        var between = after with
        {
            Kind = FrameKind.Summary,
            Count = 1,
            Start = before.End,
            End = after.Start,
            From = before.To,
            To = after.From,
            DigestBefore = before.Digest,
        };
        between._tags[0] = after.DigestBefore - between.DigestBefore;
        return between;
    }

    /// <summary>Returns the frame that follows this one, without bytes so far.</summary>
    public readonly Frame Next() =>
        this with { Kind = FrameKind.Batches, Count = 0, Start = End, From = To, DigestBefore = Digest, _tags = default };

    /// <summary>Returns the number of the first tag with this value, from <paramref name="first"/> on, or -1.</summary>
    public readonly int IndexOf(uint tag, int first)
    {
        for (var i = first; i < Count; i++)
            if (_tags[i] == tag) return i;
        return -1;
    }

    public void Add(in StagedBatch batch, long nowMs)
    {
        Invariant.Holds(!IsFull && batch.BaseOffset >= To && (Count == 0 || batch.Epoch == Epoch));
        if (End == 0) FirstTimestampMs = batch.MaxTimestampMs;
        _tags[Count++] = batch.HeaderCrc ^ (uint)End;
        End += batch.SizeBytes;
        To = batch.LastOffset + 1;
        Epoch = batch.Epoch;
        MaxTimestampMs = Math.Max(MaxTimestampMs, batch.MaxTimestampMs);
        WrittenMs = nowMs;
        if (batch.IsAbort) Aborts++;
    }

    public readonly void Write(Span<byte> content, Offset baseOffset)
    {
        Invariant.Holds(Kind == FrameKind.Batches || IsHole);
        content[0] = (byte)Kind;
        content[1] = (byte)Count;
        BinaryPrimitives.WriteInt32BigEndian(content[2..], checked((int)Start));
        BinaryPrimitives.WriteInt32BigEndian(content[6..], checked((int)End));
        BinaryPrimitives.WriteUInt32BigEndian(content[10..], checked((uint)(From - baseOffset)));
        BinaryPrimitives.WriteUInt32BigEndian(content[14..], checked((uint)(To - baseOffset)));
        BinaryPrimitives.WriteInt32BigEndian(content[18..], Epoch.Value);
        BinaryPrimitives.WriteUInt32BigEndian(content[22..], DigestBefore);
        BinaryPrimitives.WriteInt32BigEndian(content[26..], Aborts);
        BinaryPrimitives.WriteInt64BigEndian(content[30..], FirstTimestampMs);
        BinaryPrimitives.WriteInt64BigEndian(content[38..], MaxTimestampMs);
        BinaryPrimitives.WriteInt64BigEndian(content[46..], WrittenMs);
        for (var i = 0; i < MaxBatches; i++) BinaryPrimitives.WriteUInt32BigEndian(content[(TagsAt + (i * sizeof(uint)))..], _tags[i]);
    }

    public static Frame Read(ReadOnlySpan<byte> content, Offset baseOffset)
    {
        var frame = new Frame
        {
            Kind = (FrameKind)content[0],
            Count = content[1],
            Start = BinaryPrimitives.ReadInt32BigEndian(content[2..]),
            End = BinaryPrimitives.ReadInt32BigEndian(content[6..]),
            From = baseOffset + BinaryPrimitives.ReadUInt32BigEndian(content[10..]),
            To = baseOffset + BinaryPrimitives.ReadUInt32BigEndian(content[14..]),
            Epoch = new(BinaryPrimitives.ReadInt32BigEndian(content[18..])),
            DigestBefore = BinaryPrimitives.ReadUInt32BigEndian(content[22..]),
            Aborts = BinaryPrimitives.ReadInt32BigEndian(content[26..]),
            FirstTimestampMs = BinaryPrimitives.ReadInt64BigEndian(content[30..]),
            MaxTimestampMs = BinaryPrimitives.ReadInt64BigEndian(content[38..]),
            WrittenMs = BinaryPrimitives.ReadInt64BigEndian(content[46..]),
        };
        Invariant.Holds(frame.Count <= MaxBatches && frame.Start <= frame.End && frame.From <= frame.To);
        for (var i = 0; i < frame.Count; i++)
            frame._tags[i] = BinaryPrimitives.ReadUInt32BigEndian(content[(TagsAt + (i * sizeof(uint)))..]);
        return frame;
    }

    [InlineArray(MaxBatches)]
    private struct TagArray
    {
        private uint _first;
    }
}
