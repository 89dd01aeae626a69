using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;

namespace ActorBroker.Sockets;

/// <summary>
/// Receives frames (a 4-byte size, then that many bytes) without copying them. Not thread-safe.
/// </summary>
/// <remarks>Many small frames are received at once, into a buffer that is large while many arrive. Idle connections have small buffers,
/// because there may be thousands. A large frame gets its own buffer, into which exactly the rest of the frame is received. This buffer
/// starts with at most <see cref="GrowthStep"/> bytes and grows with the received bytes, so that a client can't take memory by a large size
/// alone.</remarks>
/// <param name="closed">Ends a wait for memory.</param>
internal sealed class FrameReader(
    ClientSocket socket, SocketBufferPool pool, ClientMemory memory, int maxFrameBytes, IdleClock idle, CancellationToken closed)
    : IDisposable
{
    private const int SizeBytes = sizeof(int);

    /// <summary>The buffer size of an idle connection.</summary>
    private const int IdleBytes = SocketBufferPool.Smallest;

    /// <summary>The buffer size while many small frames arrive.</summary>
    private const int BusyBytes = 256 << 10;

    /// <summary>Frames from this size on get a buffer of their own.</summary>
    private const int LargeFrameBytes = 32 << 10;

    private const int GrowthStep = 1 << 20;

    /// <summary>A frame whose size is not received yet needs this room, or gets another buffer.</summary>
    private const int MinFrameRoom = 1 << 10;

    /// <summary>The first three bytes of a client that uses TLS.</summary>
    private const int TlsHandshake = 0x16_03_01;

    private SocketBuffer _buffer = pool.Rent(IdleBytes);
    private int _start; // The next frame starts here.
    private int _end; // The received bytes end here.
    private bool _isBusy;
    private bool _isAdmitted; // The next frame is large, and the buffer has its reservation.

    /// <summary>The largest frame of a client that has not logged in, or null after the login.</summary>
    public int? LoginFrameBytes { get; set; }

    private int MaxFrameBytes => Math.Min(LoginFrameBytes ?? maxFrameBytes, maxFrameBytes);

    /// <summary>True if a part of the next frame has been received.</summary>
    public bool HasBytes => _end > _start;

    /// <summary>True if the next frame has reserved memory, for which other connections may be waiting.</summary>
    public bool HoldsReservation => _isAdmitted;

    /// <summary>Takes the next frame if it is complete. The caller must release it.</summary>
    /// <exception cref="FrameException">The size is negative, or above <c>socket.request.max.bytes</c>.</exception>
    public bool TryTake(out Frame frame)
    {
        frame = default;
        if (_end - _start < SizeBytes) return false;
        var size = Size();
        if (_end - _start - SizeBytes < size) return false;
        _buffer.Hold();
        frame = new Frame(_buffer, _start + SizeBytes, size);
        _start += SizeBytes + size;
        _isAdmitted = false;
        return true;
    }

    /// <summary>Waits for more bytes, after <see cref="TryTake"/> returned no frame.</summary>
    /// <returns>False if the client has closed the connection.</returns>
    /// <exception cref="FrameException">The client has closed the connection in the middle of a frame.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> ReceiveAsync()
    {
        if (_isBusy && _start == _end)
        {
            // The wait may be long, so it must not hold a large buffer.
            UseBuffer(IdleBytes);
            await socket.ReceiveAsync(Memory<byte>.Empty).ConfigureAwait(false);
        }
        if (IsLargeFrameNext() && !_isAdmitted) await AdmitAsync().ConfigureAwait(false);
        var room = MakeRoom();
        var received = await socket.ReceiveAsync(room).ConfigureAwait(false);
        socket.Status?.CountReceived(received);
        if (received == 0)
            return _start == _end
                ? false : throw new FrameException($"closed in the middle of a request, after {_end - _start} bytes");
        _end += received;
        _isBusy = received >= IdleBytes && !IsLargeFrameNext();
        return true;
    }

    public void Dispose() => _buffer.Release();

    private int Size()
    {
        var size = BinaryPrimitives.ReadInt32BigEndian(_buffer.Bytes.AsSpan(_start));
        if (size < 0) throw new FrameException($"request size {size} is negative");
        if (size <= MaxFrameBytes) return size;
        throw size >> 8 == TlsHandshake
            ? new FrameException("the client uses TLS, but this listener does not (listener.security.protocol.map)")
            : new FrameException($"request size {size} exceeds the limit of {MaxFrameBytes} (socket.request.max.bytes)");
    }

    private bool IsLargeFrameNext() => _end - _start >= SizeBytes && Size() >= LargeFrameBytes;

    /// <returns>Room for the rest of a large frame, or for as many small frames as fit.</returns>
    private Memory<byte> MakeRoom()
    {
        if (IsLargeFrameNext())
        {
            var frameBytes = SizeBytes + Size();
            var room = _buffer.Capacity - _start;
            if (room < Math.Min(frameBytes, GrowthStep) || (_end == _buffer.Capacity && room < frameBytes))
                UseBuffer((int)Math.Min(frameBytes, Math.Max(GrowthStep, 4L * (_end - _start))));
            return _buffer.Bytes.AsMemory(_end, Math.Min(_start + frameBytes, _buffer.Capacity) - _end);
        }
        var wanted = _isBusy ? BusyBytes : IdleBytes;
        if (_buffer.Capacity < wanted || (_start == _end && _buffer.Capacity > wanted)) UseBufferForSmallFrames();
        else if (_start == _end && _buffer.IsHeldOnce) _start = _end = 0;
        else if (_buffer.Capacity - _start < SmallFrameBytes()) UseBufferForSmallFrames();
        return _buffer.Bytes.AsMemory(_end);
    }

    /// <summary>The size of the next frame with its size field, or an estimate if the size is not received yet.</summary>
    private int SmallFrameBytes() => SizeBytes + (_end - _start < SizeBytes ? MinFrameRoom : Size());

    private void UseBufferForSmallFrames()
    {
        var account = memory.Connection;
        _isBusy = _isBusy && account.TryReserveSpare(BusyBytes);
        UseBuffer(_isBusy ? BusyBytes : Math.Max(IdleBytes, SmallFrameBytes()));
        if (_isBusy) _buffer.Reservation = (account, BusyBytes);
    }

    /// <summary>Waits until the user's share of the memory has room for the next frame, which is large.</summary>
    private async ValueTask AdmitAsync()
    {
        var bytes = SizeBytes + Size();
        // Other requests avoid the line if they can, because Produce requests may be waiting for one of them: a follower's Fetch.
        var isSpare = !MayBeProduceNext() && memory.Connection.TryReserveSpare(bytes);
        var account = isSpare ? memory.Connection : memory.Requests;
        if (!isSpare && !account.TryAdmit(bytes)) await WaitForMemoryAsync(account, bytes).ConfigureAwait(false);
        UseBuffer(Math.Min(bytes, GrowthStep));
        _buffer.Reservation = (account, bytes);
        _isAdmitted = true;
    }

    private bool MayBeProduceNext() => _end - _start < SizeBytes + sizeof(short)
        || (ApiKey)BinaryPrimitives.ReadInt16BigEndian(_buffer.Bytes.AsSpan(_start + SizeBytes)) == ApiKey.Produce;

    private async Task WaitForMemoryAsync(MemoryAccount account, int bytes)
    {
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        account.AdmitLater(bytes, admitted.SetResult);
        idle.Pause();
        await admitted.Task.WaitAsync(closed).ConfigureAwait(false);
        idle.Resume();
    }

    /// <summary>Copies the received part of the next frame into another buffer, and continues there.</summary>
    private void UseBuffer(int capacity)
    {
        var have = _end - _start;
        if (have == 0 && _buffer.IsHeldOnce && capacity == IdleBytes && _buffer.Capacity == IdleBytes)
        {
            _start = _end = 0;
            return;
        }
        var next = pool.Rent(Math.Max(capacity, have + 1));
        _buffer.Bytes.AsSpan(_start, have).CopyTo(next.Bytes);
        if (_isAdmitted) (next.Reservation, _buffer.Reservation) = (_buffer.Reservation, next.Reservation); // It moves with the frame.
        _buffer.Release();
        _buffer = next;
        _start = 0;
        _end = have;
    }
}

/// <summary>
/// The bytes of one request, without its size, in the buffer into which they were received. Its owner must <see cref="Release"/> it.
/// </summary>
internal readonly struct Frame(SocketBuffer buffer, int start, int length)
{
    public int Length => length;

    public Memory<byte> Memory => buffer.Bytes.AsMemory(start, length);

    public Span<byte> Span => buffer.Bytes.AsSpan(start, length);

    public void Release() => buffer.Release();
}

/// <summary>A client sent bytes that are not a Kafka request, or a request that is not served. Its connection is closed.</summary>
internal sealed class FrameException(string message, Exception? cause = null) : Exception(message, cause);
