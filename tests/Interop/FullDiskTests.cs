using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>A data directory on a small tmpfs that becomes full.</summary>
public class FullDiskTests
{
    private const string Topic = "full";

    [SkippableFact]
    public async Task With_a_full_disk_the_broker_refuses_producers_and_still_serves_consumers()
    {
        ExternalClient.Confluent.OrSkip();
        ExternalClient.Kcat.OrSkip();
        using var folder = new TempFolder();
        using var disk = SmallDisk.TryMount(folder["disk"], megabytes: 16);
        Skip.If(disk is null, "Only root can mount a tmpfs");
        await using var broker =
            await BrokerProcess.StartAsync(Path.Combine(disk.Path, "data"), "offsets.topic.num.partitions=1");
        await ExternalClient.Kcat.ProduceAsync(broker.Bootstrap, "small", [new SentRecord("k", "before", 0)]);

        // Records of 100 KB, each in its own batch, until the broker refuses one.
        await using var kcat = ChildProcess.Start(
            "kcat",
            ["-P", "-b", broker.Bootstrap, "-t", Topic, "-p", "0", "-X", "acks=all", "-X", "message.timeout.ms=3000", "-X",
                "linger.ms=0", "-X", "batch.num.messages=1"]);
        await kcat.WriteAsync(Enumerable.Range(0, 300).Select(n => $"{n}:{new string((char)('a' + (n % 26)), 100_000)}"));
        Assert.NotEqual(0, await kcat.ExitAsync());
        Assert.False(broker.HasExited, broker.Log);

        var seen = await ExternalClient.Kcat.ConsumeAsync(broker.Bootstrap, "small", 1);
        Assert.Equal("before", Assert.Single(seen).Value);
    }
}
