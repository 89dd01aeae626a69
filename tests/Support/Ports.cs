using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Tests.Support;

/// <summary>Ports for brokers that restart. They are below the system's range for outgoing connections, which could otherwise use
/// such a port during a restart.</summary>
/// <remarks>Several test processes run at once, possibly from different checkouts. Each reserves a block of TCP ports by binding the UDP
/// port with the block's first number until it exits.</remarks>
internal static class Ports
{
    private const int Lowest = 15_000;
    private const int BlockSize = 250;
    private const int Blocks = 68;

    private static readonly Lock Gate = new();
    private static readonly List<Socket> Reservations = [];

    /// <summary>The first unused port of the current block.</summary>
    private static int _next;

    /// <summary>The port after the current block.</summary>
    private static int _end;

    /// <summary>A free port that no other test receives.</summary>
    public static int Free() => Free(1);

    /// <summary>The first of several consecutive ports.</summary>
    public static int Free(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, BlockSize);
        lock (Gate)
        {
            while (true)
            {
                if (_next + count > _end) ReserveBlock();
                var first = _next;
                _next += count;
                if (Enumerable.Range(first, count).All(IsFree)) return first;
            }
        }
    }

    private static void ReserveBlock()
    {
        foreach (var first in Enumerable.Range(0, Blocks).Select(block => Lowest + (block * BlockSize)).Shuffle())
        {
            if (TryBind(SocketType.Dgram, first) is not { } reservation) continue;
            Reservations.Add(reservation);
            _next = first;
            _end = first + BlockSize;
            return;
        }
        throw new InvalidOperationException("All ports for tests are reserved.");
    }

    private static bool IsFree(int port)
    {
        using var socket = TryBind(SocketType.Stream, port);
        return socket is not null;
    }

    private static Socket? TryBind(SocketType type, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
