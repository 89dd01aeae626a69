using System.Diagnostics;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>Records over TLS, against the same records of the same client over a plain connection to the same broker.</summary>
internal static class Tls
{
    public static async Task RunAsync(Pairs pairs)
    {
        using var certificates = new Certificates();
        var port = Ports.Free(1);
        using var broker = ServerProcess.Broker(
        [
            .. Producers.Retention, $"listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:{port}",
            $"ssl.keystore.location={certificates.Issue("broker.pem")}",
        ]);
        await using var ourPlain = OurProducer.OverTcp(broker.Port);
        await using var ourEncrypted = OurProducer.OverTls(port, certificates.Issuer);
        using var theirPlain = new ConfluentProducer(broker.Port);
        using var theirEncrypted = new ConfluentProducer(port, certificates.Issuer);
        foreach (var (bytes, records) in new[] { (100, 2_000_000), (1000, 1_000_000) })
        {
            foreach (var (encrypted, plain) in new (IProducer, IProducer)[] { (ourEncrypted, ourPlain), (theirEncrypted, theirPlain) })
                await pairs.RunAsync(
                    $"{encrypted}, records of {bytes} B over TLS, against a plain connection",
                    "records/s, CPU s of client and broker per million records", aim: null,
                    () => MeasuredAsync(encrypted, bytes, records), () => MeasuredAsync(plain, bytes, records));
        }

        async Task<Sample> MeasuredAsync(IProducer producer, int bytes, int records)
        {
            var cpu = CpuSeconds();
            var started = Stopwatch.GetTimestamp();
            await producer.SendAllAsync(new byte[bytes], records);
            return new(records / Stopwatch.GetElapsedTime(started).TotalSeconds, (CpuSeconds() - cpu) / (records / 1e6));
        }

        double CpuSeconds() => Environment.CpuUsage.TotalTime.TotalSeconds + broker.CpuSeconds;
    }
}
