using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>A part of a <see cref="QuorumSnapshot"/>, which may be too large for one message.</summary>
/// <param name="Length">The size of the whole state, in bytes.</param>
/// <param name="Position">The position of this part in the state.</param>
internal sealed record SnapshotPart(
    Offset End, Epoch LastEpoch, VoterSet Voters, int Length, int Position, ReadOnlyMemory<byte> Bytes)
{
    public bool IsLast => Position + Bytes.Length == Length;

    /// <param name="position">The position of the part. A position beyond the end selects the first part.</param>
    public static SnapshotPart Of(QuorumSnapshot snapshot, int position, int maxBytes)
    {
        var length = snapshot.State.Length;
        var from = position >= 0 && position < length ? position : 0;
        return new SnapshotPart(
            snapshot.End, snapshot.LastEpoch, snapshot.Voters, length, from,
            snapshot.State.Slice(from, Math.Min(maxBytes, length - from)));
    }

    internal SnapshotPart AfterRead(short _) => Position >= 0 && Bytes.Length <= Length - Position
        ? this
        : throw new WireException($"Invalid range {Position} to {Position + Bytes.Length} for a snapshot of {Length} bytes.");
}

/// <summary>Assembles a snapshot from its parts, which arrive in order.</summary>
internal sealed class SnapshotParts
{
    private byte[] _state = [];
    private SnapshotPart? _first;

    /// <summary>The position of the next part.</summary>
    public int Received { get; private set; }

    /// <summary>The end of the snapshot that is being assembled.</summary>
    public Offset End => _first?.End ?? Offset.None;

    public void Clear()
    {
        _state = [];
        _first = null;
        Received = 0;
    }

    /// <summary>Adds the next part, and ignores other parts. The first part of a snapshot replaces the parts of another snapshot.</summary>
    /// <returns>The snapshot, if this was its last part.</returns>
    public QuorumSnapshot? Add(SnapshotPart part)
    {
        if (part.Position == 0)
        {
            _state = new byte[part.Length];
            _first = part;
            Received = 0;
        }

        if (_first is null || part.Position != Received || part.End != _first.End || part.Length != _state.Length) return null;
        part.Bytes.Span.CopyTo(_state.AsSpan(Received));
        Received += part.Bytes.Length;
        if (Received < part.Length) return null;
        var whole = new QuorumSnapshot(_first.End, _first.LastEpoch, _first.Voters, _state);
        Clear();
        return whole;
    }
}
