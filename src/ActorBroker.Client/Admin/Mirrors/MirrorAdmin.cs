using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.DescribeMirrorsResponse;

namespace ActorBroker.Client.Admin;

/// <summary>Changes and describes mirrors.</summary>
internal sealed class MirrorAdmin(KafkaClient client)
{
    public static KafkaException NotFound(string name) => new(ErrorCode.ResourceNotFound, $"Mirror '{name}' does not exist.");

    public Task<AlterMirrorResponse> AlterAsync(AlterMirrorRequest request, CancellationToken cancellation) => client.SendAsync(
        client.ControllerAsync, request, response => KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage), cancellation);

    /// <returns>Null if no broker has the mirror.</returns>
    public async Task<MirrorInfo?> FindAsync(string name, CancellationToken cancellation) =>
        MirrorMerge.Of(await AskAllAsync(name, cancellation)).SingleOrDefault();

    /// <param name="name">The name of one mirror, or null for all.</param>
    /// <returns>One item for each broker that has responded.</returns>
    public Task<PartialResult<Mirror[]>> AskAllAsync(string? name, CancellationToken cancellation) => Retry.RunAsync(
        client.Options, token => EveryBroker.AskAsync(client, new DescribeMirrorsRequest(name), MirrorsOf, token), cancellation);

    /// <inheritdoc cref="EveryBroker.TryAskIfAnyAsync"/>
    public async Task<List<MirrorInfo>?> TryListVisibleAsync(IEnumerable<BrokerId> serving, CancellationToken cancellation) =>
        await EveryBroker.TryAskIfAnyAsync(client, serving, new DescribeMirrorsRequest(Name: null), MirrorsOf, cancellation) is { } reports
            ? MirrorMerge.Of(reports)
            : null;

    private static IEnumerable<Mirror[]> MirrorsOf(DescribeMirrorsResponse response)
    {
        KafkaException.ThrowIfError(response.ErrorCode, "Describing mirrors requires the DescribeConfigs permission on the cluster.");
        return [response.Mirrors];
    }
}
