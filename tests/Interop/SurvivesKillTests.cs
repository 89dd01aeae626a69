using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Acknowledged records are complete and in order after kill -9.</summary>
public class SurvivesKillTests
{
    private static readonly string[] _codecs = ["none", "gzip", "snappy", "lz4", "zstd"];

    /// <summary>The text of the licence, and 10,000 lines made of its words. No line is empty, because kcat does not send empty
    /// ones.</summary>
    private static readonly string[] _text =
    [
        .. File.ReadLines(Repository.License).Select((line, number) => $"{number}: {line}"),
        .. Words(File.ReadAllText(Repository.License).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries), 10_000),
    ];

    /// <summary>Each codec has its own producer and topic.</summary>
    [SkippableFact]
    public async Task All_lines_are_stored_once_and_in_order_although_the_broker_is_killed()
    {
        ExternalClient.Kcat.OrSkip();
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartAsync(folder["data"]);
        var restarted = new TaskCompletionSource();
        var producers = _codecs.Select(codec => ProduceAsync(broker, codec, restarted.Task)).ToArray();
        await UntilAsync(
            () => _codecs.All(codec => LogBytes(broker, codec) > 0) || producers.Any(producer => producer.IsFaulted),
            () => $"A log is empty: {broker.Log}");
        await broker.KillAsync();
        await broker.StartAgainAsync();
        restarted.SetResult();
        await Task.WhenAll(producers);
        foreach (var codec in _codecs)
        {
            var consumer = (codec is "none" or "gzip" ? ExternalClient.KafkaJs : ExternalClient.Confluent).OrSkip();
            var seen = await consumer.ConsumeAsync(broker.Bootstrap, codec, _text.Length);
            Assert.Equal(_text, seen.Select(record => record.Value));
            Assert.Equal(Enumerable.Range(0, _text.Length).Select(n => (long)n), seen.Select(record => record.Offset));
        }
    }

    private static async Task ProduceAsync(BrokerProcess broker, string codec, Task restarted)
    {
        await using var kcat = ChildProcess.Start("kcat",
        [
            // -E: kcat does not exit when the broker is down.
            "-E", "-P", "-b", broker.Bootstrap, "-t", codec, "-p", "0", "-z", codec, "-X", "reconnect.backoff.max.ms=500",
            "-X", "enable.idempotence=true", "-X", "acks=all", "-X", "linger.ms=5", "-X", "batch.num.messages=500",
        ]);
        var half = _text.Length / 2;
        await WriteAsync(kcat, _text.AsMemory(0, half));
        await UntilAsync(() => LogBytes(broker, codec) > 0, () => $"The log is empty: {kcat.Errors} {broker.Log}");
        await WriteAsync(kcat, _text.AsMemory(half, half / 2));
        await restarted;
        await WriteAsync(kcat, _text.AsMemory(half + half / 2));
        kcat.Input.Close();
        Assert.True(await kcat.ExitAsync() == 0, kcat.Errors);
    }

    private static async Task WriteAsync(ChildProcess kcat, ReadOnlyMemory<string> lines)
    {
        for (var i = 0; i < lines.Length; i++) await kcat.Input.WriteAsync(lines.Span[i] + "\n").WaitAsync(ChildProcess.MaxWait);
        await kcat.Input.FlushAsync();
    }

    private static long LogBytes(BrokerProcess broker, string topic)
    {
        var partition = new DirectoryInfo(Path.Combine(broker.Data, topic + "-0"));
        return partition.Exists ? partition.EnumerateFiles("*.log").Sum(file => file.Length) : 0;
    }

    private static IEnumerable<string> Words(string[] words, int lines) =>
        Enumerable.Range(0, lines).Select(
            n => $"line {n}: {words[n % words.Length]} {words[n * 7 % words.Length]} {words[n * 31L % words.Length]}");
}
