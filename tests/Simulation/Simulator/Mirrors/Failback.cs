using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Clients;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>The operator who fails back as docs/how-to/disasters.md says: the former source adopts its own topics into a mirror of the
/// promoted cluster, a topic that has diverged is deleted and copied again, and the mirror is promoted.</summary>
/// <param name="cluster">A client of the former source.</param>
/// <param name="mayHaveDiverged">True if the former source may have records that the promoted cluster lacks.</param>
internal sealed class Failback(ClusterClient cluster, Recorder recorder, bool mayHaveDiverged)
{
    private const string Name = "failback";
    private const short DeleteVersion = 5;

    private static readonly MirrorOption[] Options =
    [
        new("bootstrap.servers", string.Join(',', ClusterRun.Hosts.Select(host => $"{host}:9092"))), new("topics", MirroredTopics.Pattern),
        new("adopt.existing.topics", "true"), new("refresh.interval.ms", "2000"), new("request.timeout.ms", "5000"),
    ];

    /// <summary>What the operator is waiting for, or null once the mirror is promoted.</summary>
    public string? Undone { get; private set; } = "the mirror has not been created";

    public async Task RunAsync()
    {
        // A topic with an open transaction can't be adopted. Fencing the producer aborts it.
        await cluster.InitProducerAsync(SourceWorkload.Abandoned);
        await cluster.RetryAsync(() => AlterAsync(new(MirrorOperation.Create, Name) { Options = Options }));
        await cluster.RetryAsync(StepAsync);
        Undone = null;
    }

    /// <returns>True if the promotion is complete.</returns>
    private async Task<bool> StepAsync()
    {
        if ((await cluster.AskAnyAsync(new DescribeMirrorsRequest(Name), 0)).Mirrors is not [var mirror]) return false;
        var problems = mirror.Topics.SelectMany(topic => topic.Partitions).Select(partition => partition.Problem).OfType<string>();
        Undone = $"the mirror is {mirror.State}: {mirror.Sync?.PromotionBlocker} {string.Join(' ', problems)}";
        foreach (var topic in mirror.Topics.Where(topic => topic.Phase is MirrorPhase.Adopting))
            if (Array.Find(topic.Partitions, partition => partition.NeedsOperator) is { } stuck)
                await ReplaceAsync(topic.Name, stuck.Problem);
        if (mirror.Topics.Length < MirroredTopics.Names.Length) return false;
        if (mirror.State is MirrorState.Running && mirror.Topics.All(topic => topic.Phase is MirrorPhase.Mirroring))
            await AlterAsync(new(MirrorOperation.Promote, Name));
        return mirror.State is MirrorState.Promoted && mirror.Topics.All(topic => topic.Phase is MirrorPhase.Promoted);
    }

    private async Task ReplaceAsync(string topic, string? problem)
    {
        // Both clusters have written their own abort markers to the bank.
        if (!mayHaveDiverged && topic != MirroredTopics.Bank)
            recorder.Violations.Add($"the failback can't adopt {topic}, although nothing was lost: {problem}");
        var response = await cluster.AskAnyAsync(new DeleteTopicsRequest([new(topic)], Requests.TimeoutMs), DeleteVersion);
        cluster.Say($"operator: {response.Responses[0].ErrorCode} for deleting {topic}: {problem}");
    }

    private async Task<bool> AlterAsync(AlterMirrorRequest request)
    {
        var response = await cluster.AskAnyAsync(request, 0);
        cluster.Say($"operator: {response.ErrorCode} for {request.Operation} of the failback: {response.ErrorMessage}");
        if (response.ErrorCode is ErrorCode.UnknownServerError)
            recorder.Violations.Add($"{request.Operation} of the failback failed with an unknown error: {response.ErrorMessage}");
        return response.ErrorCode is ErrorCode.None;
    }
}
