using System.Diagnostics;
using System.Text.Json;

namespace ActorBroker.Tests.Support.HistoryClient;

/// <summary>Prints events as JSON lines, each with its time.</summary>
internal static class Events
{
    private static readonly Lock Output = new();

    /// <summary>Nanoseconds of the machine's monotonic clock, which all clients of the test use.</summary>
    public static long Now => (long)(Stopwatch.GetTimestamp() * (1e9 / Stopwatch.Frequency));

    public static void Print<T>(T line)
    {
        var text = JsonSerializer.Serialize(line);
        lock (Output) Console.Out.WriteLine(text);
    }

    public static void Error(Exception error) => Print(new { @event = "error", value = error.Message });
}
