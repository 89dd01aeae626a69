using System.Diagnostics;

namespace ActorBroker.Tests.Benchmarks.Mirrors;

/// <summary>Kafka's MirrorMaker 2 in its dedicated mode, tuned for throughput. It copies only committed records, under their own topic
/// names.</summary>
internal sealed class MirrorMaker : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
    private readonly Process _process;

    /// <param name="kafkaHome">The directory of a Kafka distribution.</param>
    /// <param name="topics">A regular expression. Matching topics are discovered within a second.</param>
    /// <param name="codec">The <c>compression.type</c> of the copies.</param>
    public MirrorMaker(string kafkaHome, string source, string target, string topics, string codec)
    {
        var properties = Path.Combine(_folder.FullName, "mm2.properties");
        File.WriteAllText(properties, $"""
            clusters=source,target
            source.bootstrap.servers={source}
            target.bootstrap.servers={target}
            source->target.enabled=true
            source->target.topics={topics}
            replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
            refresh.topics.interval.seconds=1
            emit.heartbeats.enabled=false
            emit.checkpoints.enabled=false
            emit.offset-syncs.enabled=false
            sync.topic.acls.enabled=false
            replication.factor=1
            heartbeats.topic.replication.factor=1
            config.storage.replication.factor=1
            offset.storage.replication.factor=1
            status.storage.replication.factor=1
            tasks.max={Environment.ProcessorCount}
            source.consumer.isolation.level=read_committed
            source.consumer.max.poll.records=5000
            source.consumer.max.partition.fetch.bytes=4194304
            source.consumer.receive.buffer.bytes=-1
            target.producer.compression.type={codec}
            target.producer.enable.idempotence=true
            target.producer.max.in.flight.requests.per.connection=5
            target.producer.batch.size=524288
            target.producer.linger.ms=10
            target.producer.buffer.memory=67108864
            target.producer.max.request.size=4194304
            target.producer.send.buffer.bytes=-1
            """);
        var script = Path.Combine(kafkaHome, "bin", "connect-mirror-maker.sh");
        _process = Process.Start("sh", ["-c", """exec "$0" "$1" > "$2" 2>&1""", script, properties, LogPath]);
    }

    private string LogPath => Path.Combine(_folder.FullName, "mm2.log");

    /// <exception cref="InvalidOperationException">The process has exited.</exception>
    public void ThrowIfExited()
    {
        if (_process.HasExited)
            throw new InvalidOperationException($"MirrorMaker 2 exited:\n{string.Join('\n', File.ReadLines(LogPath).TakeLast(20))}");
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }
}
