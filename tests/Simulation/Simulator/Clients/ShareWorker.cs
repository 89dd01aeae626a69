using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Members of a share group that read one partition, one after the other. Each accepts, releases and rejects records, keeps some
/// until their locks end, and leaves the group or dies.</summary>
/// <param name="leaders">A leader that does not know yet that it was replaced gives out records that the next one may have given out too.
/// Such a delivery counts as one of the time before.</param>
internal sealed class ShareWorker(ClusterClient cluster, Recorder recorder, LeaderLog leaders, string group, TopicPartition partition)
{
    private const short HeartbeatVersion = 1, Version = 2, OffsetsVersion = 0;
    private const int MaxWaitMs = 500, MaxBytes = 4096;

    /// <summary>Always released, so that the group gives them up.</summary>
    private const char Poison = '7';

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(12);

    private readonly Coordinator _coordinator = new(cluster);
    private readonly List<(int Delivery, Offset Offset, AcknowledgeType Type)> _answers = [];
    private string _member = "";
    private TopicId _topic;
    private BrokerId _leader;
    private int _epoch;

    /// <summary>The group has finished all acknowledged records of the partition.</summary>
    public bool IsDone { get; private set; }

    private Random Random => cluster.Node.Random;

    public async Task RunAsync()
    {
        while (true)
        {
            await cluster.RefreshAsync(partition.Topic);
            if (!recorder.HasBegun) continue;
            try
            {
                if (await TryJoinAsync() && cluster.TryLeader(partition, out var leader, out _)) await WorkAsync(leader);
            }
            catch (IOException)
            {
                _coordinator.Drop();
            }
        }
    }

    private async Task<bool> TryJoinAsync()
    {
        var id = new byte[16];
        Random.NextBytes(id);
        _member = new Guid(id).ToString("N");
        if (await BeatAsync(memberEpoch: 0) is not { Assignment: { Length: > 0 } assignment }) return false;
        _topic = assignment[0].TopicId;
        return true;
    }

    private async Task<GroupHeartbeatResponse?> BeatAsync(int memberEpoch)
    {
        if (await _coordinator.LinkAsync(group) is not { } link) return null;
        var beat = await link.AskAsync(
            new ShareGroupHeartbeatRequest
            {
                GroupId = group,
                MemberId = _member,
                MemberEpoch = memberEpoch,
                SubscribedTopicNames = memberEpoch == 0 ? [partition.Topic] : null,
            },
            HeartbeatVersion, MaxWait); // The first one creates a topic.
        if (beat.ErrorCode is not ErrorCode.None) _coordinator.Drop();
        return beat;
    }

    private async Task WorkAsync(BrokerId leader)
    {
        using var link = await cluster.ConnectAsync(leader);
        _epoch = 0;
        _leader = leader;
        var rounds = Random.Next(30);
        _answers.Clear();
        cluster.Say($"{_member} of {group} reads {partition} from broker {leader}");
        while (rounds-- > 0 || recorder.IsEnding)
        {
            if (!await TryFetchAsync(link)) return;
            if (Random.Next(2) == 0 && !await TryAcknowledgeAsync(link, isLast: false)) return;
            if (Random.Next(8) == 0) await cluster.PauseAsync(2);
            if (recorder.IsEnding && _answers.Count == 0) IsDone = await IsAtEndAsync();
        }
        if (Random.Next(3) == 0) return; // Dies.
        if (await TryAcknowledgeAsync(link, isLast: true)) await BeatAsync(memberEpoch: -1);
    }

    private async Task<bool> TryFetchAsync(Link link)
    {
        var started = cluster.Node.World.Now.Ticks;
        var answered = Taken();
        var acknowledged = ErrorCode.None;
        var isAnswered = false;
        try
        {
            var response = await link.AskAsync(
                new ShareFetchRequest
                {
                    GroupId = group,
                    MemberId = _member,
                    ShareSessionEpoch = _epoch++,
                    MaxWaitMs = MaxWaitMs,
                    MaxBytes = MaxBytes,
                    MaxRecords = 1 + Random.Next(6),
                    ShareAcquireMode = (ShareAcquireMode)Random.Next(2),
                    Topics = [new(_topic, [new(partition.Partition, BatchesOf(answered))])],
                },
                Version, MaxWait);
            var found = response.Responses.SelectMany(each => each.Partitions).FirstOrDefault();
            acknowledged = response.ErrorCode is ErrorCode.None ? found?.AcknowledgeErrorCode ?? ErrorCode.None : response.ErrorCode;
            isAnswered = true;
            if (response.ErrorCode is not ErrorCode.None || found is { ErrorCode: not ErrorCode.None })
            {
                Check("a fetch", response.ErrorCode is ErrorCode.None ? found!.ErrorCode : response.ErrorCode);
                return false;
            }
            if (found is not null) Take(found, started);
            return true;
        }
        finally
        {
            Note(answered, isAnswered ? acknowledged : null, started);
        }
    }

    private void Take(ShareFetchResponse.Partition found, long started)
    {
        if (leaders.ReplacedAt(partition, SimulatedBroker.HostOf(_leader.Value)) is { } end) started = Math.Min(started, end.Ticks);
        foreach (var slice in recorder.Received(partition, _leader, found.Records.Span))
        {
            using var batch = RecordBatchReader.Open(slice.Bytes, maxDecompressedBytes: 1 << 20);
            foreach (var record in batch)
            {
                var offset = record.Offset;
                var acquired = Array.Find(found.AcquiredRecords, each => each.FirstOffset <= offset && offset <= each.LastOffset);
                if (acquired.DeliveryCount == 0) continue;
                var value = Encoding.UTF8.GetString(record.Value);
                var delivery = recorder.Delivered(
                    new(group, value, _member, acquired.DeliveryCount, started, cluster.Node.World.Now.Ticks));
                cluster.Say($"{_member} of {group} gets {value} at offset {offset} of {partition}, delivery {acquired.DeliveryCount}");
                var choice = Random.Next(20);
                if (choice < 2 && !recorder.IsEnding) continue; // Until its lock ends.
                _answers.Add((delivery, offset, value[^1] == Poison || choice < 5 ? AcknowledgeType.Release
                    : choice < 6 ? AcknowledgeType.Reject
                    : AcknowledgeType.Accept));
            }
        }
    }

    private async Task<bool> TryAcknowledgeAsync(Link link, bool isLast)
    {
        var started = cluster.Node.World.Now.Ticks;
        var answered = Taken();
        if (answered.Length == 0 && !isLast) return true;
        ErrorCode? error = null;
        try
        {
            var response = await link.AskAsync(
                new ShareAcknowledgeRequest(
                    group, _member, isLast ? -1 : _epoch++, [new(_topic, [new(partition.Partition, BatchesOf(answered))])]),
                Version, MaxWait);
            error = response.ErrorCode is not ErrorCode.None ? response.ErrorCode
                : response.Responses.SelectMany(each => each.Partitions).Select(each => each.ErrorCode).FirstOrDefault();
            Check("an acknowledgement", error.Value);
            return error is ErrorCode.None or ErrorCode.InvalidRecordState;
        }
        finally
        {
            Note(answered, error, started);
        }
    }

    private (int Delivery, Offset Offset, AcknowledgeType Type)[] Taken()
    {
        var taken = _answers.OrderBy(each => each.Offset.Value).ToArray();
        _answers.Clear();
        return taken;
    }

    private static AcknowledgementBatch[] BatchesOf((int Delivery, Offset Offset, AcknowledgeType Type)[] answers) =>
        Array.ConvertAll(answers, each => new AcknowledgementBatch(each.Offset, each.Offset, [each.Type]));

    private void Note((int Delivery, Offset Offset, AcknowledgeType Type)[] answers, ErrorCode? error, long started)
    {
        foreach (var (delivery, offset, type) in answers)
        {
            cluster.Say($"{_member} of {group}: {error} for {type} of offset {offset} of {partition}");
            // The broker ignores acknowledgements of deleted records, also from members that do not have them any more.
            var known = offset < recorder.DeletedBefore(partition) ? null : error;
            recorder.Answered(delivery, new(type, known, started, cluster.Node.World.Now.Ticks));
        }
    }

    private async Task<bool> IsAtEndAsync()
    {
        if (await _coordinator.LinkAsync(group) is not { } link) return false;
        var response = await link.AskAsync(
            new DescribeShareGroupOffsetsRequest([new(group, [new(partition.Topic, [partition.Partition])])]), OffsetsVersion, MaxWait);
        var found = response.Groups[0];
        if (found.ErrorCode is not ErrorCode.None) _coordinator.Drop();
        return found.ErrorCode is ErrorCode.None && found.Topics[0].Partitions[0].StartOffset >= recorder.AcknowledgedEnd(partition);
    }

    private void Check(string what, ErrorCode error)
    {
        if (error is ErrorCode.None) return;
        cluster.Say($"{_member} of {group}: {error} for {what}");
        if (error is ErrorCode.UnknownServerError or ErrorCode.InvalidRequest or ErrorCode.InvalidShareSessionEpoch)
            recorder.Violations.Add($"{_member} of {group} got {error} for {what}");
    }
}
