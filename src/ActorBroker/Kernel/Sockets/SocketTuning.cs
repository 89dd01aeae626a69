using System.Net.Sockets;

namespace ActorBroker.Sockets;

/// <summary>Sets socket options that improve a connection but are not essential to it.</summary>
internal static class SocketTuning
{
    /// <returns>False if the operating system rejected the option. If the connection is broken, its next read or write says so.</returns>
    public static bool TrySet(this Socket socket, Action<Socket> set)
    {
        try
        {
            set(socket);
            return true;
        }
        catch (Exception e) when (e is SocketException or PlatformNotSupportedException)
        {
            return false;
        }
    }

    /// <inheritdoc cref="TrySet(Socket, Action{Socket})"/>
    public static bool TrySet(this Socket socket, SocketOptionLevel level, SocketOptionName name, int value) =>
        socket.TrySet(tuned => tuned.SetSocketOption(level, name, value));
}
