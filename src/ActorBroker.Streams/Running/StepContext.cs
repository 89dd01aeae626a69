using ActorBroker.Client.Admin.Applications;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Streams.Tasks;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Running;

/// <summary>What the parts of one run of a step share.</summary>
/// <param name="Record">The step's entry in the application's metadata topic.</param>
/// <param name="Client">The connections of the run.</param>
internal sealed record StepContext(
    Step Step, StreamsOptions Options, StepTopics Topics, StepRecord Record, KafkaClient Client, ProducerOptions Producing, ILogger Log)
{
    /// <summary>Each restore has connections and buffers of its own, so only some run at a time.</summary>
    public SemaphoreSlim Restores { get; } = new(4);

    /// <summary>The clock for commits and waits. A test's clock may jump, so it decides only about event time.</summary>
    public TimeProvider Time => Client.Options.Time;

    public long NowMs => Options.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Identifies a topic in a local checkpoint. After a forced promotion, a copy may have other records at the same
    /// offsets.</summary>
    public string IdOf(string topic) => Topics.Ids[topic].ToString();

    /// <summary>Identifies a topic in the changelog, which is mirrored together with it.</summary>
    public string OriginOf(string topic) => Topics.Origins[topic].ToString();

    public Stores.Checkpoint CheckpointAt(Protocol.Offset offset) => new(IdOf(Step.Changelog), offset.Value, NowMs);
}
