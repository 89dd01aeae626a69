using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Support.StreamsProgram;

/// <summary>One engine in a process of its own, with an empty state directory. Progress and results are read from the broker, so both
/// engines are observed in the same way.</summary>
internal sealed class EngineProcess : IAsyncDisposable
{
    public const string Ours = "ours";
    public const string Streamiz = "streamiz";
    public const string StreamizWithCache = "streamiz-cache";

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("actorbroker-state-");
    private readonly ConcurrentQueue<string?> _errors = [];
    private readonly ActorBrokerClient _client;
    private readonly string _engine;
    private readonly string _application;
    private readonly Process _process;

    /// <summary>Returns when the runtime of the process is loaded, and the engine begins its start.</summary>
    public EngineProcess(ActorBrokerClient client, string servers, string engine, string operators, string application, int commitMs)
    {
        _client = client;
        _engine = engine;
        _application = application;
        string[] arguments =
            [Repository.TestProgram("Support", "StreamsProgram"), engine, operators, servers, application, _state.FullName, $"{commitMs}"];
        _process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _process.ErrorDataReceived += (_, line) => _errors.Enqueue(line.Data);
        _process.BeginErrorReadLine();
        _ = _process.StandardOutput.ReadLine();
    }

    public (double PeakMegabytes, double CpuSeconds) Usage
    {
        get
        {
            _process.Refresh();
            return (_process.PeakWorkingSet64 / 1e6, _process.TotalProcessorTime.TotalSeconds);
        }
    }

    /// <summary>Waits until the engine has committed at least so many records of an input topic without transactions.</summary>
    /// <param name="topic">The name of an operator, or that name and <c>-other</c>.</param>
    /// <returns>The number of committed records.</returns>
    public async Task<long> CommittedAsync(string topic, long records)
    {
        // Streamiz has one group, and our engine has a group for each output.
        var group = _engine == Ours ? $"{_application}-{_application}-{topic.Replace("-other", "")}" : _application;
        for (var (before, progressed) = (0L, Stopwatch.GetTimestamp()); ; await Task.Delay(20))
        {
            var offsets = await _client.Admin.ListGroupOffsetsAsync(group);
            var committed = offsets.Where(offset => offset.Key.Topic == topic).Sum(offset => offset.Value);
            if (committed >= records) return committed;
            if (committed > before)
            {
                before = committed;
                progressed = Stopwatch.GetTimestamp();
            }

            if (_process.HasExited || Stopwatch.GetElapsedTime(progressed) > MaxWait)
                throw new InvalidOperationException(
                    $"{_engine} has committed only {committed} of {records} records of {topic}: {string.Join('\n', _errors)}");
        }
    }

    /// <summary>Returns the last value of each key and window of an output. Without windows, the window starts at 0.</summary>
    public async Task<Dictionary<(string Key, long StartMs), long>> NumbersAsync(string output, bool isWindowed)
    {
        var numbers = new Dictionary<(string, long), long>();
        await foreach (var record in ReadAsync(output))
        {
            var (key, startMs, value) = _engine == Ours ? OurNumber(record, isWindowed) : StreamizNumber(record, isWindowed);
            numbers[(key, startMs)] = value;
        }
        return numbers;
    }

    /// <summary>Returns each record of an output as its key and its text.</summary>
    public ValueTask<List<string>> TextsAsync(string output) =>
        ReadAsync(output).Select(record => $"{record.Key} {Encoding.UTF8.GetString(record.Value!)}").ToListAsync();

    /// <summary>Lets the engine leave its group, so that a successor does not wait for the end of a session.</summary>
    public async Task StopAsync()
    {
        _process.StandardInput.Close();
        var exit = _process.WaitForExitAsync();
        await exit.WaitAsync(MaxWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!exit.IsCompleted) _process.Kill();
        await exit;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _process.Dispose();
        _state.Delete(recursive: true);
    }

    private static (string, long, long) OurNumber(Record<byte[]> record, bool isWindowed)
    {
        var value = JsonElement.Parse(record.Value);
        return isWindowed
            ? (record.Key!.Text, value.GetProperty("start").GetDateTimeOffset().ToUnixTimeMilliseconds(),
                value.GetProperty("value").GetInt64())
            : (record.Key!.Text, 0, value.GetInt64());
    }

    /// <summary>The key of a window ends with the window's start (8 bytes) and a sequence number (4 bytes).</summary>
    private static (string, long, long) StreamizNumber(Record<byte[]> record, bool isWindowed)
    {
        var key = record.Key!.Bytes.Span;
        var value = BitConverter.ToInt64(record.Value);
        return isWindowed
            ? (Encoding.UTF8.GetString(key[..^12]), BinaryPrimitives.ReadInt64BigEndian(key[^12..]), value)
            : (record.Key.Text, 0, value);
    }

    /// <summary>Reads the committed records of an output. It appends a record to mark the end, so call it only once.</summary>
    private async IAsyncEnumerable<Record<byte[]>> ReadAsync(string output)
    {
        var topic = $"{_application}-{output}";
        using var timeout = new CancellationTokenSource(MaxWait);
        foreach (var partition in (await _client.Admin.DescribeTopicAsync(topic)).Partitions.Select(info => info.Partition))
        {
            var end = await _client.CreateProducer<byte[]>().SendAsync(new(topic, "end", []) { Partition = partition });
            await using var consumer = _client.CreateConsumer<byte[]>(group: null);
            await consumer.AssignAsync([new TopicPartition(topic, partition)]);
            await foreach (var record in consumer.ReadAsync(timeout.Token).TakeWhile(record => record.Offset < end.Offset))
                yield return record;
        }
    }
}
