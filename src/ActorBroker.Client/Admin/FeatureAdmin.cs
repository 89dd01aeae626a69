using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>A feature (KIP-584) as one broker reports it.</summary>
/// <param name="Min">The lowest level that the broker's release supports.</param>
/// <param name="Max">The highest level that the broker's release supports.</param>
/// <param name="Level">The level of the cluster.</param>
/// <param name="Epoch">A number that increases when a level changes.</param>
internal sealed record Feature(string Name, short Min, short Max, short Level, long Epoch);

/// <summary>Reads and raises the levels of features, such as metadata.version.</summary>
internal sealed class FeatureAdmin(KafkaClient client)
{
    /// <summary>The features of any broker, ordered by name.</summary>
    public async Task<Feature[]> DescribeAsync(CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(BrokerConnection.VersionsRequest, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode);
        return
        [
            .. response.SupportedFeatures.OrderBy(f => f.Name, StringComparer.Ordinal).Select(f => new Feature(
                f.Name, f.MinVersion, f.MaxVersion, Array.Find(response.FinalizedFeatures, each => each.Name == f.Name).MaxVersionLevel,
                response.FinalizedFeaturesEpoch)),
        ];
    }

    /// <returns>The feature, or null if the broker runs a release without metadata.version.</returns>
    public async Task<Feature?> MetadataVersionAsync(CancellationToken cancellation) =>
        Array.Find(await DescribeAsync(cancellation), f => f.Name == ApiVersionsResponse.MetadataVersion);

    public async Task UpdateAsync(UpdateFeaturesRequest.Update[] updates, bool validateOnly, CancellationToken cancellation)
    {
        var request = new UpdateFeaturesRequest(updates, (int)client.Options.RequestTimeout.TotalMilliseconds, validateOnly);
        var response = await client.SendToAnyAsync(request, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
    }
}
