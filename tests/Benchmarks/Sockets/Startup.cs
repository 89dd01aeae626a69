using System.Globalization;
using ActorBroker.Tests.Benchmarks.Harness;

namespace ActorBroker.Tests.Benchmarks.Sockets;

/// <summary>The time from the start of the process until the broker accepts clients, and the memory of an idle broker.</summary>
internal static class Startup
{
    public static async Task RunAsync(TextWriter output)
    {
        var milliseconds = new List<double>();
        var megabytes = new List<double>();
        for (var i = 0; i < 6; i++)
        {
            using var broker = ServerProcess.Broker();
            await Task.Delay(TimeSpan.FromSeconds(2)); // Includes components that start after the first line.
            if (i == 0) continue; // The first start reads the files from disk.
            milliseconds.Add(broker.Started.TotalMilliseconds);
            megabytes.Add(broker.ResidentMegabytes);
        }

        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"start to ready {new Spread(milliseconds)} ms (aim: 500), idle memory {new Spread(megabytes)} MB (aim: 80)"));
    }
}
