using System.Text;
using System.Text.Json;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>The disk that the sinks of all brokers share. Some of its calls fail, so a batch can end after any of its steps.</summary>
internal sealed class SinkDisk
{
    public const string Root = "lake";

    private readonly ILogFileSystem _disk;

    public SinkDisk(SimulatedWorld world)
    {
        _disk = new InMemoryFileSystem(new WorldTime(world));
        _disk.CreateDirectory(Root);
        Files = new(_disk) { Fault = path => world.Random.Next(100) == 0 ? FaultyFileSystem.InputOutputError(path) : null };
    }

    public FaultyFileSystem Files { get; }

    /// <summary>The request that gives a topic a sink with the topic's name. Both the time and the size end its batches.</summary>
    public static AlterSinkRequest SinkOf(string topic) =>
        new(SinkOperation.Create, topic, topic, [new("format", "jsonl"), new("linger.ms", "1000"), new("batch.records", "50")]);

    /// <summary>Returns the values in those files of a sink that Hadoop would read.</summary>
    public List<string> ValuesOf(string sink)
    {
        var own = Path.Combine(Root, sink);
        return
        [
            .. from date in _disk.DirectoryExists(own) ? _disk.List(own) : []
               from name in _disk.FileNames(Path.Combine(own, date.Name))
               where !name.StartsWith('.')
               from line in LinesOf(Path.Combine(own, date.Name, name))
               select JsonElement.Parse(line).GetProperty("value").ToString(),
        ];
    }

    private string[] LinesOf(string path)
    {
        using var file = _disk.Open(path, LogFileMode.ReadExisting);
        var bytes = new byte[file.LengthBytes];
        file.Read(bytes, 0);
        return Encoding.UTF8.GetString(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
