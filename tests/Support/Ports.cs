using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Tests.Support;

/// <summary>Ports for brokers that restart. They are below the system's range for outgoing connections, which could otherwise use
/// such a port during a restart.</summary>
internal static class Ports
{
    // The test projects run in parallel, so a project that needs many ports has its own range: TestPorts in its project file.
    private static readonly int[] Range = [.. (AppContext.GetData("TestPorts") as string ?? "31000-32000").Split('-').Select(int.Parse)];

    private static readonly ConcurrentDictionary<int, bool> Given = [];

    /// <summary>A port that is free, and that no other test of this process gets.</summary>
    public static int Free() => Free(1);

    /// <summary>The first of several consecutive ports.</summary>
    public static int Free(int count)
    {
        while (true)
        {
            var first = Random.Shared.Next(Range[0], Range[1] - count);
            if (Enumerable.Range(first, count).All(port => Given.TryAdd(port, true) && IsFree(port))) return first;
        }
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
