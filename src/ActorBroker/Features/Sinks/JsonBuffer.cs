using System.Buffers;

namespace ActorBroker.Sinks;

/// <summary>Receives a decoded value, which can be thousands of times larger than its payload because JSON repeats the field names. Not
/// thread-safe.</summary>
/// <remarks>Requesting more space throws <see cref="InvalidDataException"/> once the limit is exceeded. A writer can first fill the space
/// that it already has, so call <see cref="ThrowIfTooLarge"/> at the end if the limit must be exact.</remarks>
internal sealed class JsonBuffer(int maxBytes) : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    public void Reset() => _bytes.ResetWrittenCount();

    public void Advance(int count) => _bytes.Advance(count);

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        ThrowIfTooLarge();
        return _bytes.GetMemory(sizeHint);
    }

    public void ThrowIfTooLarge()
    {
        if (_bytes.WrittenCount > maxBytes) throw new InvalidDataException($"The decoded value is larger than {maxBytes} bytes.");
    }
}
