using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

namespace ActorBroker.Tests.Support.StreamsProgram;

/// <summary>The topologies in Streamiz, exactly once and with RocksDB. Results have the binary formats of Streamiz.</summary>
internal static class StreamizEngine
{
    /// <param name="caches">Whether the record cache combines the updates of a key between two commits.</param>
    public static async Task RunAsync(Job job, bool caches, Task stop)
    {
        using var logging = LoggerFactory.Create(log => log.SetMinimumLevel(LogLevel.Warning)
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace));
        var config = new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = job.Application,
            BootstrapServers = job.Servers,
            StateDir = job.StateDirectory,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
            CommitIntervalMs = (long)job.CommitInterval.TotalMilliseconds,
            // The default of 10 s ends the program on a busy machine.
            TransactionTimeout = TimeSpan.FromMinutes(1),
            // Streamiz waits for PollMs after each so many restored records. With the default of 1,000, a million keys take two minutes.
            MaxPollRestoringRecords = 100_000,
            Logger = logging,
        };
        // By default librdkafka pauses for a second when its queue is full, and the engine would wait for records.
        config.AddConfig("main.consumer.fetch.queue.backoff.ms", 10);
        config.AddConfig("restore.consumer.fetch.queue.backoff.ms", 10);
        if (caches) config.EnableCacheStoreByDefault(CacheSize.OfMb(32));

        var failure = new TaskCompletionSource();
        using var stream = new KafkaStream(Build(job), config);
        stream.StateChanged += (_, state) =>
        {
            if (state == KafkaStream.State.ERROR) failure.TrySetException(new InvalidOperationException("Streamiz has failed"));
        };
        await stream.StartAsync();
        await await Task.WhenAny(stop, failure.Task);
    }

    private static Topology Build(Job job)
    {
        var builder = new StreamBuilder();
        IKStream<string, string> Stream(string topic) => builder.Stream<string, string>(topic);

        void CountInWindows(string name, TimeWindowOptions windows) => Stream(name).GroupByKey()
            .WindowedBy(windows)
            .Count(RocksDbWindows.As<string, long, StringSerDes, Int64SerDes>(name, windowSize: Job.WindowSize))
            .ToStream().To(job.Output(name), new TimeWindowedSerDes<string>(new StringSerDes(), windows.Size), new Int64SerDes());

        foreach (var name in job.Operators)
            switch (name)
            {
                case "count":
                    Stream(name).GroupByKey().Count(RocksDb.As<string, long, StringSerDes, Int64SerDes>(name))
                        .ToStream().To<StringSerDes, Int64SerDes>(job.Output(name));
                    break;
                case "aggregate":
                    var store = RocksDb.As<string, long, StringSerDes, Int64SerDes>(name);
                    Stream(name).GroupByKey().Aggregate(() => 0L, (_, value, state) => Job.Fold(state, value), store)
                        .ToStream().To<StringSerDes, Int64SerDes>(job.Output(name));
                    break;
                case "tumbling":
                    CountInWindows(name, TumblingWindowOptions.Of(Job.WindowSize, Job.Grace));
                    break;
                case "hopping":
                    CountInWindows(name, HoppingWindowOptions.Of(Job.WindowSize, Job.Advance, Job.Grace));
                    break;
                case "table-join":
                    var table = builder.Table(Job.Other(name), RocksDb.As<string, string, StringSerDes, StringSerDes>(name));
                    Stream(name).Join<string, string>(table, Job.Pair).To(job.Output(name));
                    break;
                case "stream-join" or "disordered-join":
                    Stream(name).Join<string, string>(Stream(Job.Other(name)), Job.Pair, JoinWindowOptions.Of(Job.JoinWithin, Job.Grace))
                        .To(job.Output(name));
                    break;
                default:
                    throw new ArgumentException($"There is no operator {name}");
            }
        return builder.Build();
    }
}
