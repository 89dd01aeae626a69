using System.Buffers.Binary;
using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Connections;

/// <summary>Joins the frames of one channel to whole commands. Its memory grows with the received bytes, never with an announced
/// size.</summary>
internal sealed class ChannelInbox(int maxMessageBytes) : IDisposable
{
    private WireWriter _bytes = new(0);
    private FrameType _expected = FrameType.Method;
    private int _wholeBytes;
    private ulong _missingBytes;
    private bool _isTooLarge;

    public bool HasCommands => _wholeBytes > 0;

    /// <summary>The announced size of the incomplete message, with its method and header, or 0.</summary>
    public long IncompleteBytes { get; private set; }

    /// <summary>Returns by how much the frame would raise <see cref="IncompleteBytes"/>.</summary>
    public long GrowthBy(in Frame frame)
    {
        if (frame.MethodId == BasicPublish.Number) return frame.Length;
        if (frame.Type != FrameType.Header || _expected != FrameType.Header || frame.Payload.Length < Frame.PropertiesAt) return 0;
        var size = BinaryPrimitives.ReadUInt64BigEndian(frame.Payload[Frame.BodySizeAt..]);
        return frame.Length + (size > (ulong)maxMessageBytes ? 0 : (long)size);
    }

    public void Add(in Frame frame)
    {
        if (frame.Type != _expected)
        {
            var error = ReplyCode.UnexpectedFrame.Because($"expected {NameOf(_expected)} frame, got {NameOf(frame.Type)} frame instead");
            if (_expected != FrameType.Method) error.Cause = BasicPublish.Number;
            throw error;
        }
        var growth = GrowthBy(frame);
        if (frame.Type == FrameType.Method) _bytes.LongString(frame.Payload);
        else if (frame.Type == FrameType.Header) AddHeader(frame.Payload);
        else AddBody(frame.Payload);
        _expected = frame.MethodId == BasicPublish.Number ? FrameType.Header : _missingBytes > 0 ? FrameType.Body : FrameType.Method;
        // The channel refuses a message that is too large by its header alone.
        var isWhole = _expected == FrameType.Method || (_expected == FrameType.Body && _isTooLarge);
        if (isWhole) _wholeBytes = _bytes.Length;
        IncompleteBytes = isWhole ? 0 : IncompleteBytes + growth;
    }

    public Commands Take()
    {
        var whole = _bytes;
        _bytes = new(0);
        _bytes.Raw(whole.WrittenSpan[_wholeBytes..]);
        whole.Truncate(_wholeBytes);
        _wholeBytes = 0;
        if (_bytes.Length <= whole.Length) return new(whole);
        // A few commands must not keep the large buffer of an incomplete message, because only their bytes count as backlog.
        var small = new WireWriter(whole.Length);
        using (whole) small.Raw(whole.WrittenSpan);
        return new(small);
    }

    public void Dispose()
    {
        _bytes.Dispose();
        _wholeBytes = 0;
        IncompleteBytes = 0;
    }

    private static string NameOf(FrameType type) =>
        type switch { FrameType.Method => "method", FrameType.Header => "content header", _ => "content body" };

    private void AddHeader(ReadOnlySpan<byte> payload)
    {
        var wire = new WireReader(payload);
        var classId = wire.UInt16();
        _ = wire.UInt16();
        var size = (ulong)wire.Int64();
        if (classId != Frame.BasicClass)
            throw ReplyCode.UnexpectedFrame.Because($"expected content header for class 60, got one for class {classId} instead");
        _missingBytes = size;
        _isTooLarge = size > (ulong)maxMessageBytes;
        _bytes.LongString(payload[Frame.PropertiesAt..]);
        _bytes.Int64((long)size);
        _bytes.Int32(_isTooLarge ? 0 : (int)size);
    }

    private void AddBody(ReadOnlySpan<byte> payload)
    {
        if ((ulong)payload.Length > _missingBytes) throw new WireException(
            "The message body exceeds the size declared in the content header.");
        _missingBytes -= (ulong)payload.Length;
        if (!_isTooLarge) _bytes.Raw(payload);
    }
}
