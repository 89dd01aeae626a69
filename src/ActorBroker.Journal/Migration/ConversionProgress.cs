using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Migration;

/// <summary>Converts the logs of a data directory in parallel, and logs each twentieth of their bytes.</summary>
internal static class ConversionProgress
{
    private const int Steps = 20;

    /// <summary>Less than this takes no noticeable time, so it gets no line.</summary>
    private const long MinStepBytes = 256 << 20;

    /// <summary>What a log costs besides its segments, because of its flushes.</summary>
    private const long LogCostBytes = 1 << 20;

    /// <summary>More threads than processors, because small logs mostly wait for flushes.</summary>
    private const int Threads = 8;

    /// <returns>The results, in the order of the logs.</returns>
    /// <exception cref="IOException">The first failure, after which no further log was started.</exception>
    public static T[] Run<T>(string directory, IReadOnlyList<LogPlace> logs, Func<LogPlace, T> convert, ILogger logger)
    {
        var costs = logs.Select(log => LogCostBytes + log.Files.List(log.Directory).Sum(file => file.LengthBytes)).ToArray();
        var total = costs.Sum();
        var step = Math.Max(total / Steps, MinStepBytes);
        var done = 0L;
        var results = new T[logs.Count];
        var indexes = Partitioner.Create(Enumerable.Range(0, logs.Count), EnumerablePartitionerOptions.NoBuffering);
        try
        {
            Parallel.ForEach(indexes, new() { MaxDegreeOfParallelism = Threads }, i =>
            {
                results[i] = convert(logs[i]);
                var after = Interlocked.Add(ref done, costs[i]);
                if (after / step > (after - costs[i]) / step) Log.ConversionProgress(logger, directory, 100 * after / total);
            });
        }
        catch (AggregateException e)
        {
            ExceptionDispatchInfo.Throw(e.InnerExceptions[0]);
        }
        return results;
    }
}
