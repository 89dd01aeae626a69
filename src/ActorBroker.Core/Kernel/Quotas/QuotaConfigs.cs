using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Quotas;

/// <summary>The quotas of clients, with Kafka's names (KIP-13, 124, 546, 599 and 612).</summary>
internal static class QuotaConfigs
{
    /// <summary>The bytes per second of Produce requests.</summary>
    public const string Producer = "producer_byte_rate";

    /// <summary>The bytes per second of records in Fetch responses.</summary>
    public const string Consumer = "consumer_byte_rate";

    /// <summary>The share of time that the broker works for requests, where 100 is one thread.</summary>
    public const string Request = "request_percentage";

    /// <summary>The partitions per second that are created and deleted.</summary>
    public const string Mutation = "controller_mutation_rate";

    /// <summary>The new connections per second.</summary>
    public const string Connection = "connection_creation_rate";

    private static readonly ImmutableArray<ConfigKey> OfClients =
    [
        new(Producer, ConfigType.Long, ConfigRule.AtLeast(1)),
        new(Consumer, ConfigType.Long, ConfigRule.AtLeast(1)),
        new(Request, ConfigType.Double, ConfigRule.AtLeast(0.01)),
        new(Mutation, ConfigType.Double, ConfigRule.AtLeast(0.01)),
    ];

    private static readonly ImmutableArray<ConfigKey> OfAddresses = [new(Connection, ConfigType.Int, ConfigRule.AtLeast(1))];

    public static ImmutableArray<ConfigKey> Of(QuotaEntity entity) => entity.Ip is null ? OfClients : OfAddresses;

    /// <summary>Finds the quota of a client, in Kafka's order: the most specific quota applies.</summary>
    /// <returns>The rate and the clients that share it, or null if there is no quota.</returns>
    public static (double Rate, QuotaEntity Sharing)? Find(MetadataImage image, string key, string user, string clientId) =>
        Find(image, key, new(user, clientId), new(user, clientId), new(user, QuotaEntity.Default), new(QuotaEntity.Default, clientId),
            new(QuotaEntity.Default, QuotaEntity.Default))
        ?? Find(image, key, new(user, null), new(user, null), new(QuotaEntity.Default, null))
        ?? Find(image, key, new(null, clientId), new(null, clientId), new(null, QuotaEntity.Default));

    /// <summary>Finds the quota of an address.</summary>
    /// <inheritdoc cref="Find(MetadataImage, string, string, string)"/>
    public static (double Rate, QuotaEntity Sharing)? Find(MetadataImage image, string ip) =>
        Find(image, Connection, new(null, null, ip), new(null, null, ip), new(null, null, QuotaEntity.Default));

    private static (double, QuotaEntity)? Find(
        MetadataImage image, string key, QuotaEntity sharing, params ReadOnlySpan<QuotaEntity> candidates)
    {
        foreach (var entity in candidates)
            if (image.ConfigsOf(entity.Resource).TryGetValue(key, out var rate))
                return (double.Parse(rate, CultureInfo.InvariantCulture), sharing);
        return null;
    }
}
