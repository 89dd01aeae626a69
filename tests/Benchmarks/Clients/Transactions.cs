using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>Records in transactions of several sizes, against the same records of an idempotent producer.</summary>
internal static class Transactions
{
    private const string Topic = "transactions";

    public static async Task RunAsync(Pairs pairs)
    {
        using var broker = ServerProcess.Broker();
        await using var client = await ActorBrokerClient.ConnectAsync($"kafka://127.0.0.1:{broker.Port}");
        await using var transactional = client.CreateTransactionalProducer("benchmark");
        await using var idempotent = OurProducer.OverTcp(broker.Port);
        var value = new byte[100];
        foreach (var (size, records) in new[] { (100_000, 2_000_000), (1000, 500_000), (1, 1000) })
            await pairs.RunAsync(
                $"transactions of {size} records of {value.Length} B, against an idempotent producer",
                "records/s, CPU s of the client per million records", aim: null, () => MeasuredAsync(records, async () =>
                {
                    for (var sent = 0; sent < records; sent += size)
                    {
                        await using var transaction = await transactional.BeginAsync();
                        for (var i = 0; i < size; i++) await transaction.SendAsync(new Record<byte[]>(Topic, null, value));
                        await transaction.CommitAsync();
                    }
                }),
                () => MeasuredAsync(records, async () =>
                {
                    for (var sent = 0; sent < records; sent += size) await idempotent.SendAllAsync(value, size);
                }));
    }

    private static async Task<Sample> MeasuredAsync(int records, Func<Task> send)
    {
        var cpu = Environment.CpuUsage.TotalTime;
        var started = Stopwatch.GetTimestamp();
        await send();
        return new(records / Stopwatch.GetElapsedTime(started).TotalSeconds,
            (Environment.CpuUsage.TotalTime - cpu).TotalSeconds / (records / 1e6));
    }
}
