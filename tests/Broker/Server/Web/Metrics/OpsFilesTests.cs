using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Broker.Server.Web.Metrics;

/// <summary>The dashboard and the alerts in <c>ops</c> use only metrics that exist.</summary>
public sealed partial class OpsFilesTests : IAsyncLifetime
{
    private readonly WebFixture _web = new() { HasSchemaRegistry = true };

    public Task InitializeAsync() => _web.InitializeAsync();

    public Task DisposeAsync() => _web.DisposeAsync();

    [Theory]
    [InlineData("ops/grafana/actorbroker.json", 20)]
    [InlineData("ops/prometheus/alerts.yml", 8)]
    public async Task All_metrics_exist(string file, int atLeast)
    {
        var scrape = await Scrape.ReadAsync(_web.Http);
        var used = Metric().Matches(await File.ReadAllTextAsync(Repository.PathOf(file))).Select(match => match.Value).ToHashSet();
        Assert.True(used.Count >= atLeast, string.Join('\n', used));
        Assert.Empty(used.Except(scrape.Names));
    }

    [Fact]
    public async Task Each_metric_has_one_description()
    {
        var names = (await Scrape.ReadAsync(_web.Http)).Names.ToList();
        Assert.Equal(names.Distinct(), names);
    }

    [GeneratedRegex(@"\b(kafka|actorbroker)_[a-z_]+")]
    private static partial Regex Metric();
}
