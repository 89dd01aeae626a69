using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Protocol.Kafka;

public class ApiVersionsTests
{
    [Fact]
    public void ApiVersions_has_Produce_versions_that_are_not_supported()
    {
        Assert.Contains(new ApiVersionsResponse.ApiVersion(ApiKey.Produce, 0, 13), ApiVersionsResponse.Advertised().ApiKeys);
        Assert.False(ApiVersionTable.Serves(ApiKey.Produce, 2));
        Assert.True(ApiVersionTable.Serves(ApiKey.Produce, 3));
    }

    /// <summary>Old versions of librdkafka use these versions to detect the features of a broker.</summary>
    [Theory]
    [InlineData(ApiKey.Produce, 0, 7)]
    [InlineData(ApiKey.Fetch, 4, 10)]
    [InlineData(ApiKey.Fetch, 12, 12)]
    [InlineData(ApiKey.ListOffsets, 1, 1)]
    [InlineData(ApiKey.OffsetCommit, 2, 2)]
    [InlineData(ApiKey.OffsetFetch, 1, 1)]
    [InlineData(ApiKey.FindCoordinator, 0, 0)]
    [InlineData(ApiKey.JoinGroup, 0, 2)]
    [InlineData(ApiKey.ApiVersions, 0, 3)]
    [InlineData(ApiKey.InitProducerId, 0, 4)]
    internal void ApiVersions_has_the_versions_that_clients_require(ApiKey key, short first, short last)
    {
        var api = ApiVersionsResponse.Advertised().ApiKeys.Single(api => api.ApiKey == key);
        Assert.True(api.MinVersion <= first && api.MaxVersion >= last);
    }

    [Fact]
    public void Every_api_key_is_in_the_table_once()
    {
        var keys = ApiVersionTable.All.ToArray().Select(range => range.Key).ToArray();
        Assert.Equal(Enum.GetValues<ApiKey>().Order(), keys);
        Assert.False(ApiVersionTable.TryGet((ApiKey)(-1), out _));
        Assert.False(ApiVersionTable.TryGet((ApiKey)4, out _));
        Assert.False(ApiVersionTable.TryGet((ApiKey)short.MaxValue, out _));
    }

    [Fact]
    public void The_response_to_an_unsupported_version_has_version_0_and_the_supported_versions()
    {
        using var wire = new WireWriter();
        ApiVersionsResponse.UnsupportedVersion().Write(wire, version: 0);
        Assert.Equal("0023" + "00000001" + "0012" + "0000" + "0004", Convert.ToHexStringLower(wire.WrittenSpan));
    }

    [Theory]
    [InlineData("librdkafka", "2.11.1-rc1", true)]
    [InlineData("a", "1", true)]
    [InlineData("", "1", false)]
    [InlineData("a", "", false)]
    [InlineData("-a", "1", false)]
    [InlineData("a", "1.", false)]
    [InlineData("a b", "1", false)]
    [InlineData("käse", "1", false)]
    public void Software_names_have_letters_and_digits_and_inside_also_dots_and_dashes(string name, string version, bool valid)
    {
        Assert.Equal(valid, new ApiVersionsRequest(name, version).HasValidSoftware(version: 3));
        Assert.True(new ApiVersionsRequest(name, version).HasValidSoftware(version: 2));
    }

    [Fact]
    public void Before_v4_features_with_lowest_version_0_are_omitted()
    {
        var response =
            new ApiVersionsResponse { SupportedFeatures = [new("metadata.version", 1, 2), new("group.version", 0, 1)] };
        Assert.Equal(["metadata.version"], Sent(response, version: 3));
        Assert.Equal(["metadata.version", "group.version"], Sent(response, version: 4));

        static IEnumerable<string> Sent(ApiVersionsResponse response, short version)
        {
            using var wire = new WireWriter();
            response.Write(wire, version);
            var back = new WireReader(wire.WrittenSpan);
            return ApiVersionsResponse.Read(ref back, version).SupportedFeatures.Select(feature => feature.Name);
        }
    }
}
