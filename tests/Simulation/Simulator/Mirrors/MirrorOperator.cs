using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Clients;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>Creates the mirror, and pauses, resumes and verifies it. Then it promotes it.</summary>
/// <remarks>Any broker may respond with old metadata, and a request that timed out may arrive later. So each step depends on the latest
/// description, and not on the earlier steps.</remarks>
/// <param name="forces">True to force the promotion at a random time, instead of waiting until the source is idle.</param>
internal sealed class MirrorOperator(ClusterClient cluster, Recorder recorder, SourceWorkload source, bool forces)
{
    public const string Name = "migration";

    private static readonly MirrorOption[] Options =
    [
        new("bootstrap.servers", $"{SourceBroker.Host}:9092"), new("topics", MirroredTopics.Pattern), new("replication.factor", "3"),
        new("refresh.interval.ms", "2000"), new("request.timeout.ms", "5000"),
    ];

    /// <summary>From then on, the target's end offsets may no longer be the source's.</summary>
    private bool _hasForced;

    /// <summary>The latest description from the mirror's coordinator, for the report of a failure.</summary>
    public string Status { get; private set; } = "no status";

    private Random Random => cluster.Node.Random;

    /// <summary>Ends when all topics are writable.</summary>
    public async Task RunAsync()
    {
        await cluster.WaitUntilAsync(() => source.IsPrepared);
        await cluster.RetryAsync(() => AlterAsync(new(MirrorOperation.Create, Name) { Options = Options }));
        while (!await Requests.TryAsync(StepAsync)) await cluster.PauseAsync(1);
    }

    /// <returns>True if the promotion is complete.</returns>
    private async Task<bool> StepAsync()
    {
        if ((await cluster.AskAnyAsync(new DescribeMirrorsRequest(Name), 0)).Mirrors is not [var mirror]) return false;
        if (mirror.Sync is { } sync) Status = $"{mirror.State}: {sync.PromotionBlocker} {string.Join(' ', sync.Problems)}";
        if (!_hasForced && Array.Find(mirror.Topics, topic => topic.Name == MirroredTopics.Events) is { } events)
            source.Copied = Offset.Max(source.Copied, events.Partitions[0].EndOffset);
        var hasAllPartitions = mirror.Topics.Sum(topic => topic.Partitions.Length) == MirroredTopics.Partitions.Length;
        _hasForced |= forces && hasAllPartitions && Random.Next(4) == 0;
        MirrorOperation? operation = mirror.State switch
        {
            MirrorState.Paused or MirrorState.Running when _hasForced => MirrorOperation.ForcePromote,
            MirrorState.Paused => MirrorOperation.Resume,
            MirrorState.Running or MirrorState.Promoting when HasGap(mirror) => MirrorOperation.Resume,
            MirrorState.Running when source.IsIdle && !forces => MirrorOperation.Promote,
            MirrorState.Running when Random.Next(15) == 0 => MirrorOperation.Pause,
            _ => null,
        };
        if (operation is { } chosen) await AlterAsync(new(chosen, Name));
        else if (mirror.State is MirrorState.Running && Random.Next(3) == 0) await VerifyAsync();
        return mirror.State is MirrorState.Promoted && mirror.Topics.All(topic => topic.Phase is MirrorPhase.Promoted);
    }

    /// <summary>The source may have deleted the records that the target has lost. The operator acknowledges that.</summary>
    private bool HasGap(DescribeMirrorsResponse.Mirror mirror) =>
        mirror.Topics.Any(topic => recorder.HasLost(topic.Name) && topic.Partitions.Any(partition => partition.NeedsOperator));

    private async Task<bool> AlterAsync(AlterMirrorRequest request)
    {
        var response = await cluster.AskAnyAsync(request, 0);
        cluster.Say($"operator: {response.ErrorCode} for {request.Operation}: {response.ErrorMessage}");
        if (response.ErrorCode is ErrorCode.UnknownServerError)
            recorder.Violations.Add($"{request.Operation} of the mirror failed with an unknown error: {response.ErrorMessage}");
        return response.ErrorCode is ErrorCode.None;
    }

    private async Task VerifyAsync()
    {
        var partition = MirroredTopics.Partitions[Random.Next(MirroredTopics.Partitions.Length)];
        using var link = await cluster.ConnectToLeaderAsync(partition);
        var request = new VerifyMirrorRequest(Name, partition.Topic, partition.Partition, Offset.Zero, Offset.None);
        var response = await link.AskAsync(request, 0, Requests.MaxWait);
        cluster.Say($"operator: verified {partition}: {response}");
        if (response.Difference is not null || response.ErrorCode is ErrorCode.UnknownServerError)
            recorder.ViolatedUnlessLost(partition.Topic, $"the verification of {partition} failed: {response}");
    }
}
