using System.Diagnostics;

namespace ActorBroker.Tests.Benchmarks.Sockets;

/// <summary>Sends the same frames again and again, with a limited number of requests in flight.</summary>
internal static class PipelinedLoad
{
    /// <summary>Sends on several connections. Returns the seconds from the first request to the last response.</summary>
    /// <param name="port">The port of the server.</param>
    /// <param name="frames">The frame of each connection.</param>
    /// <param name="framesEach">The number of requests on each connection.</param>
    /// <param name="window">Maximum number of requests in flight.</param>
    /// <param name="check">Checks the first and the last response of each connection.</param>
    public static Task<double> RunAsync(
        int port, byte[][] frames, int framesEach, int window, Action<ReadOnlyMemory<byte>> check) =>
        RunAsync([.. frames.Select(frame => (port, frame))], framesEach, window, check);

    /// <summary>Like the other overload, with several servers.</summary>
    public static Task<double> RunAsync(
        (int Port, byte[] Frame)[] connections, int framesEach, int window, Action<ReadOnlyMemory<byte>> check) =>
        RunAsync([.. connections.Select(connection => (connection.Port, new[] { connection.Frame }))], framesEach, window, check);

    /// <summary>Like the other overloads. Each connection sends its frames in turn.</summary>
    public static async Task<double> RunAsync(
        (int Port, byte[][] Frames)[] connections, int framesEach, int window, Action<ReadOnlyMemory<byte>> check)
    {
        var sockets = connections.Select(connection => new FrameSocket(connection.Port)).ToArray();
        try
        {
            var started = Stopwatch.GetTimestamp();
            await Task.WhenAll(connections.Select(
                (connection, n) => OnThread(() => Send(sockets[n], connection.Frames, framesEach, window, check))));
            return Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
        finally
        {
            foreach (var socket in sockets) socket.Dispose();
        }
    }

    private static void Send(FrameSocket socket, byte[][] frames, int count, int window, Action<ReadOnlyMemory<byte>> check)
    {
        var sent = 0;
        for (var answered = 0; answered < count; answered++)
        {
            while (sent < count && sent - answered < window)
            {
                socket.Send(frames[sent % frames.Length]);
                sent++;
            }

            var answer = socket.Receive();
            if (answered == 0 || answered == count - 1) check(answer);
        }
    }

    private static Task OnThread(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
