using System.Globalization;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Describes and changes configs of any resource. A broker describes only its own configs, so they are requested from that broker,
/// and so are the levels of its loggers.</summary>
internal sealed class ConfigAdmin(KafkaClient client)
{
    /// <summary>All configs of the resource, with defaults and sources.</summary>
    /// <param name="name">The name of the topic or group, or the broker's id. An empty id means the defaults of all brokers.</param>
    /// <exception cref="KafkaException">There is no such resource.</exception>
    public async Task<DescribeConfigsResponse.Config[]> DescribeAsync(
        ConfigResourceType type, string name, CancellationToken cancellation) => (await client.SendAsync(
        token => OwnerAsync(type, name, token),
        new DescribeConfigsRequest([new(type, name, null)], IncludeSynonyms: true, IncludeDocumentation: true),
        r => TopicAdmin.ThrowIfError(name, r.Results[0].ErrorCode, r.Results[0].ErrorMessage), cancellation)).Results[0].Configs;

    /// <summary>The configuration that is set on each topic or group itself, without defaults.</summary>
    public async Task<Dictionary<string, List<DescribeConfigsResponse.Config>>> OwnAsync(
        ConfigResourceType type, IReadOnlyCollection<string> names, CancellationToken cancellation)
    {
        if (names.Count == 0) return [];
        var response = await Retry.RunAsync(client.Options, async token =>
        {
            var connection = await client.AnyAsync(token);
            if (!connection.Versions.Supports(ApiKey.DescribeConfigs)) return new([]);
            return await connection.SendAsync(
                new DescribeConfigsRequest(
                    [.. names.Select(n => new DescribeConfigsRequest.Resource(type, n, null))]), token);
        }, cancellation);
        var own = type == ConfigResourceType.Group ? ConfigSource.GroupConfig : ConfigSource.TopicConfig;
        return response.Results.Where(r => r.ErrorCode == ErrorCode.None).ToDictionary(
            r => r.ResourceName, r => r.Configs.Where(c => c.ConfigSource == own).ToList());
    }

    /// <summary>The groups that have configs of their own, even if they have no members. The list is empty if the broker is too old to
    /// tell, or the client lacks the DescribeConfigs permission on the cluster.</summary>
    public Task<List<string>> ListConfiguredGroupsAsync(CancellationToken cancellation) => Retry.RunAsync(client.Options, async token =>
    {
        var connection = await client.AnyAsync(token);
        // Version 0 can't list groups.
        if (!connection.Versions.Supports(ApiKey.ListConfigResources) || connection.Versions.Pick(ApiKey.ListConfigResources) == 0)
            return [];
        var response = await connection.SendAsync(new ListConfigResourcesRequest([ConfigResourceType.Group]), token);
        if (response.ErrorCode is not ErrorCode.ClusterAuthorizationFailed) KafkaException.ThrowIfError(response.ErrorCode);
        return response.ConfigResources.Select(resource => resource.ResourceName).ToList();
    }, cancellation);

    /// <summary>Changes the given configs and keeps the others.</summary>
    /// <exception cref="KafkaException">The broker refused a change, so it made none.</exception>
    public Task AlterAsync(
        ConfigResourceType type, string name, IncrementalAlterConfigsRequest.Config[] changes, CancellationToken cancellation) =>
        client.SendAsync(
            token => type == ConfigResourceType.BrokerLogger ? OwnerAsync(type, name, token) : client.ControllerAsync(token),
            new IncrementalAlterConfigsRequest([new(type, name, changes)]),
            r => TopicAdmin.ThrowIfError(name, r.Responses[0].ErrorCode, r.Responses[0].ErrorMessage), cancellation);

    private async Task<BrokerConnection> OwnerAsync(ConfigResourceType type, string name, CancellationToken cancellation)
    {
        if (type is not (ConfigResourceType.Broker or ConfigResourceType.BrokerLogger)
            || !int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var broker))
            return await client.AnyAsync(cancellation);
        await client.RefreshAsync([], cancellation);
        return await client.BrokerAsync(new BrokerId(broker), Purpose.General, cancellation);
    }
}
