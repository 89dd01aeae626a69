using System.Net;
using System.Net.Sockets;
using ActorBroker.Sockets;

namespace ActorBroker.Replicas.Fetching;

/// <summary>Opens a follower's TCP connections, which end soon when the network is cut.</summary>
/// <remarks>TCP retransmits a lost packet at growing intervals, so after a long cut an old connection stays silent long after a new
/// connection would work. The operating system enforces these limits: unlike <c>replica.socket.timeout.ms</c>, they don't depend on how
/// busy the leader is.</remarks>
internal static class LeaderSockets
{
    private const int SilentSeconds = 4;

    /// <summary>Linux's TCP_USER_TIMEOUT, in milliseconds, and Windows's TCP_MAXRT and macOS's TCP_RXT_CONNDROPTIME, in seconds.</summary>
    private const int LinuxOption = 18, WindowsOption = 5, MacOption = 0x80;

    /// <summary>TCP retransmits its first packet after one second, and then after two more.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1.5);

    /// <param name="receiveBufferBytes">The size of the receive buffer, or null for the system's default.</param>
    /// <exception cref="SocketException">No address of the host accepts the connection in time.</exception>
    public static async Task<Socket> ConnectAsync(
        string host, int port, int? receiveBufferBytes, TimeProvider time, CancellationToken cancellation)
    {
        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (var address in await Dns.GetHostAddressesAsync(host, cancellation).ConfigureAwait(false))
        {
            using var limit = new CancellationTokenSource(ConnectTimeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                if (receiveBufferBytes is { } bytes) socket.TrySet(SocketOptionLevel.Socket, SocketOptionName.ReceiveBuffer, bytes);
                await socket.ConnectAsync(address, port, either.Token).ConfigureAwait(false);
                LimitSilence(socket);
                return socket;
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException or NotSupportedException)
            {
                socket.Dispose();
                cancellation.ThrowIfCancellationRequested();
                failure = e as SocketException ?? new SocketException((int)SocketError.TimedOut);
            }
        }
        throw failure;
    }

    private static void LimitSilence(Socket socket)
    {
        // Keep-alive probes detect a cut while this side waits for a response. The last option detects a cut while a request is not
        // acknowledged. On a system without these options, replica.socket.timeout.ms still applies.
        socket.TrySet(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, 1);
        socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 1);
        socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, SilentSeconds - 1);
        var (option, value) = OperatingSystem.IsLinux() ? (LinuxOption, SilentSeconds * 1000)
            : (OperatingSystem.IsWindows() ? WindowsOption : MacOption, SilentSeconds);
        socket.TrySet(tuned => tuned.SetRawSocketOption((int)SocketOptionLevel.Tcp, option, BitConverter.GetBytes(value)));
    }
}
