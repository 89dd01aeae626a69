using System.Diagnostics;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using ActorBroker.Tests.Support.Librdkafka;
using Confluent.Kafka;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>A share group against a consumer group, both with one consumer of librdkafka and the same topic.</summary>
internal static class ShareConsumers
{
    private const int Records = 500_000;

    /// <summary>That of <see cref="OurProducer.OverTcp"/>.</summary>
    private const string Topic = "tcp";

    public static async Task RunAsync(Pairs pairs)
    {
        using var broker = ServerProcess.Broker("group.share.auto.offset.reset=earliest", "group.initial.rebalance.delay.ms=0");
        await using (var producer = OurProducer.OverTcp(broker.Port)) await producer.SendAllAsync(new byte[1000], Records);
        var group = 0;
        await pairs.RunAsync(
            "share group, records of 1 KB, against a consumer group", "records/s, CPU s of the broker per million records", null,
            () => MeasuredAsync(broker, () => ReadShared($"127.0.0.1:{broker.Port}", $"shared-{++group}")),
            () => MeasuredAsync(broker, () => ReadClassic($"127.0.0.1:{broker.Port}", $"classic-{++group}")));
    }

    private static async Task<Sample> MeasuredAsync(ServerProcess broker, Action read)
    {
        var cpu = broker.CpuSeconds;
        var started = Stopwatch.GetTimestamp();
        await Task.Run(read);
        return new(Records / Stopwatch.GetElapsedTime(started).TotalSeconds, (broker.CpuSeconds - cpu) / (Records / 1e6));
    }

    private static void ReadShared(string bootstrap, string group)
    {
        using var consumer = new ShareConsumer(bootstrap, group, Topic, ("max.poll.records", "5000"));
        for (var left = Records; left > 0;) left -= consumer.Poll().Count;
        consumer.Commit();
    }

    private static void ReadClassic(string bootstrap, string group)
    {
        using var consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig { BootstrapServers = bootstrap, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest }).Build();
        consumer.Subscribe(Topic);
        for (var left = Records; left > 0;)
            if (consumer.Consume(TimeSpan.FromSeconds(60)) is not null) left--;
        consumer.Close();
    }
}
