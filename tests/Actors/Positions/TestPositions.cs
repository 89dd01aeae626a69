using ActorBroker.Hosting.Options;
using ActorBroker.Journal;
using ActorBroker.Leading;
using ActorBroker.Metadata;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Tests.Actors.Groups;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Positions;

/// <summary>What an owner of a position needs, with a probe in the place of the coordinators.</summary>
internal static class TestPositions
{
    public static PositionStore StoreOf(IActorRef coordinators, ILogger? log = null) =>
        new(new BrokerId(1), OptionsLoader.Load().Settings, new MetadataCache(), TimeProvider.System, log ?? NullLogger.Instance)
        {
            Router = coordinators,
        };

    /// <summary>Leads the partition t-0 in epoch 1. Each record is a batch of its own.</summary>
    /// <param name="logStart">The records before this offset are deleted.</param>
    public static Leadership Lead(ActorSystem system, int records, int logStart = 0)
    {
        var log = FakeReplica.NewLog(new("t", 0));
        for (var i = 0; i < records; i++)
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(timestampMs: 0, OptionalBytes.Null, new[] { (byte)i });
            var batch = builder.Build();
            Assert.True(RecordBatchHeader.TryRead(batch, out var header));
            log.Append(batch, header, Epoch.Zero, nowMs: 0);
        }
        var replica = system.ActorOf(Props.Create(() => new FakeReplica(log)));
        replica.Tell(new FakeReplica.DeleteBefore(new(logStart)));
        return new(new Epoch(1), new LocalReplica(log.Partition, new TopicId(7), replica, TopicRecordRules.Default)
        {
            LogStart = new(logStart),
            HighWatermark = new(records),
        });
    }
}
