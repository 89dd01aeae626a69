using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Groups;

/// <summary>Commits of eight groups with one coordinator, against appends of as many small batches to one partition. Each connection has
/// 16 requests in flight.</summary>
internal static class Commits
{
    private const int Groups = 8;
    private const int CommitsEach = 10_000;
    private const int Window = 16;
    private const string Topic = "commits";

    public static async Task RunAsync(Pairs pairs)
    {
        using var broker = Coordinator.Start(Topic, partitions: 1);
        byte[][] commits = [.. Enumerable.Range(0, Groups).Select(i => KafkaFrames.Frame(
            Coordinator.Commit(string.Create(CultureInfo.InvariantCulture, $"group-{i}"), Topic), Coordinator.CommitVersion))];
        using var batch = new RecordBatchBuilder();
        batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), new byte[30], new byte[30]); // As large as a commit's record.
        byte[][] appends = [.. Enumerable.Repeat(KafkaFrames.Produce(Topic, 0, batch.Build(), acks: -1), Groups)];
        await pairs.RunAsync("commits of one coordinator, against appends with acks=all to one partition", "1/s", aim: null,
            () => RateAsync(commits, answer => Check(
                KafkaFrames.Answer<OffsetCommitRequest, OffsetCommitResponse>(
                    answer, Coordinator.CommitVersion).Topics[0].Partitions[0].ErrorCode)),
            () => RateAsync(appends, answer => Check(
                KafkaFrames.Answer<ProduceRequest, ProduceResponse>(
                    answer, KafkaFrames.ProduceVersion).Responses[0].PartitionResponses[0].ErrorCode)));

        async Task<Sample> RateAsync(byte[][] frames, Action<ReadOnlyMemory<byte>> check)
        {
            var cpu = broker.CpuSeconds;
            var seconds = await PipelinedLoad.RunAsync(broker.Port, frames, CommitsEach, Window, check);
            return new(Groups * CommitsEach / seconds, (broker.CpuSeconds - cpu) / (Groups * CommitsEach / 1e6));
        }
    }

    private static void Check(ErrorCode error)
    {
        if (error is not ErrorCode.None) throw new InvalidOperationException($"the broker answered {error}");
    }
}
