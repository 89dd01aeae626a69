using ActorBroker.Core.Metadata;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Unit.Core.Controller;

namespace ActorBroker.Tests.Unit.Core.Security;

public class QuotaTests
{
    private const string Key = QuotaConfigs.Producer;

    /// <summary>From the most to the least specific one, as in Kafka's documentation.</summary>
    private static readonly QuotaEntity[] Order =
    [
        new("alice", "app"), new("alice", ""), new("", "app"), new("", ""), new("alice", null), new("", null), new(null, "app"),
        new(null, ""),
    ];

    [Fact]
    public void The_most_specific_quota_counts()
    {
        var cluster = Clusters.Of(1);
        for (var i = Order.Length - 1; i >= 0; i--)
        {
            Assert.True(Set(cluster, Order[i], Key, $"{i + 1}").IsOk);
            Assert.Equal(i + 1, QuotaConfigs.Find(cluster.Image, Key, "alice", "app")?.Rate);
        }
        Assert.Null(QuotaConfigs.Find(cluster.Image, QuotaConfigs.Consumer, "alice", "app"));
    }

    [Fact]
    public void Clients_share_the_quota_that_they_have_in_common()
    {
        var cluster = Clusters.Of(1);
        Set(cluster, new(null, ""), Key, "1");
        Assert.Equal(new QuotaEntity(null, "app"), QuotaConfigs.Find(cluster.Image, Key, "alice", "app")?.Sharing);
        Set(cluster, new("", null), Key, "1");
        Assert.Equal(new QuotaEntity("alice", null), QuotaConfigs.Find(cluster.Image, Key, "alice", "app")?.Sharing);
    }

    [Theory]
    [InlineData("alice", "a,b=c%", null)]
    [InlineData(null, "", null)]
    [InlineData("", "", null)]
    [InlineData(null, null, "::1")]
    public void An_entity_is_the_same_after_it_was_stored(string? user, string? clientId, string? ip)
    {
        var entity = new QuotaEntity(user, clientId, ip);
        Assert.Equal(entity, QuotaEntity.Of(entity.Resource));
    }

    [Theory]
    [InlineData("producer_byte_rate", "0")]
    [InlineData("producer_byte_rate", "1.5")]
    [InlineData("connection_creation_rate", "5")]
    [InlineData("speed", "5")]
    public void A_wrong_quota_is_refused(string key, string value) =>
        Assert.False(Set(Clusters.Of(1), new("alice", null), key, value).IsOk);

    [Fact]
    public void Other_names_are_no_entities() =>
        Assert.All(["", "user", "user=a,user=b", "ip=a,user=b", "client-id=a,user=b"], name => Assert.Null(
            QuotaEntity.Of(new ConfigResource(ConfigResourceType.ClientQuota, name))));

    private static ActorBroker.Core.Controller.ApiResult Set(Clusters cluster, QuotaEntity entity, string key, string value) =>
        cluster.Configure(entity.Resource, replace: false, new ActorBroker.Core.Controller.ConfigEdit(key, ConfigOperation.Set, value));
}
