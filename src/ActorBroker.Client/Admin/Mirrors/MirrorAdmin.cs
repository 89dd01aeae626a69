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

    /// <summary>Lists the mirrors for a health check, which any user may run against any cluster. It sends no request that the broker would
    /// deny, because periodic checks would fill the audit log.</summary>
    /// <param name="serving">The brokers to ask, if there are any mirrors.</param>
    /// <returns>No mirrors if the broker lacks the API or the user may not describe them, and null if no broker has responded.</returns>
    public async Task<List<MirrorInfo>?> TryListVisibleAsync(IEnumerable<BrokerId> serving, CancellationToken cancellation)
    {
        try
        {
            var connection = await client.AnyAsync(cancellation);
            if (!connection.Versions.Supports(ApiKey.DescribeMirrors)) return [];
            var cluster = await connection.SendAsync(
                new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true }, cancellation);
            KafkaException.ThrowIfError(cluster.ErrorCode, cluster.ErrorMessage);
            if ((cluster.ClusterAuthorizedOperations & (1 << (int)AclOperation.DescribeConfigs)) == 0) return [];

            var request = new DescribeMirrorsRequest(Name: null);
            if ((await connection.SendAsync(request, cancellation)).Mirrors.Length == 0) return [];
            var reports = await EveryBroker.AskAsync(client, serving, request, MirrorsOf, cancellation);
            return reports.Items.Count == 0 ? null : MirrorMerge.Of(reports);
        }
        catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
        {
            return null; // The rest of the health check reports unreachable brokers.
        }
    }

    private static IEnumerable<Mirror[]> MirrorsOf(DescribeMirrorsResponse response)
    {
        KafkaException.ThrowIfError(response.ErrorCode, "Describing mirrors requires the DescribeConfigs permission on the cluster.");
        return [response.Mirrors];
    }
}
