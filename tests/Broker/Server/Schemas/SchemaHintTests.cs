using ActorBroker.Tests.Broker.Hosting;
using static ActorBroker.Tests.Broker.Server.Schemas.RegistrySite;

namespace ActorBroker.Tests.Broker.Server.Schemas;

public sealed class SchemaHintTests
{
    [Fact]
    public async Task A_misspelled_subject_causes_a_warning_or_fails_a_check_that_requires_it()
    {
        await using var site = await RegistrySite.StartAsync();
        await site.RegisterAsync("orders", Order);
        var check = $"schemas check {site.FileOf(Order)} --subject";

        Assert.Contains("add --require-subject", await WarningsAsync($"{check} typo"), StringComparison.Ordinal);
        Assert.Contains("'typo' does not exist", await site.Cli.FailAsync($"{check} typo --require-subject"), StringComparison.Ordinal);
        Assert.Empty(await WarningsAsync($"{check} orders --require-subject"));
        foreach (var command in (string[])["schemas config", "schemas config --compatibility FULL", "schemas mode"])
        {
            Assert.Contains("'typo' does not exist", await WarningsAsync($"{command} typo"), StringComparison.Ordinal);
            Assert.Empty(await WarningsAsync($"{command} orders"));
        }

        async Task<string> WarningsAsync(string line)
        {
            var (exit, io) = await site.Cli.TryAsync(line);
            Assert.Equal(0, exit);
            return io.Error;
        }
    }

    [Theory]
    [InlineData(401, "schemas import --from URL", "rejected the credentials. .* --from, or in ACTORBROKER_SOURCE_REGISTRY_AUTH")]
    [InlineData(401, "schemas list --schema-registry URL", "rejected the credentials. .* ACTORBROKER_SCHEMA_REGISTRY_AUTH")]
    [InlineData(404, "schemas list --schema-registry URL", "doesn't look like a schema registry")]
    [InlineData(404, "schemas check FILE --subject s --schema-registry URL", "doesn't look like a schema registry")]
    public async Task A_wrong_password_or_url_is_reported_with_the_url(int status, string line, string expected)
    {
        await using var site = await RegistrySite.StartAsync();
        await using var server = LoopbackHttp.Create(context =>
        {
            context.Response.StatusCode = status;
            return Task.CompletedTask;
        });
        await server.StartAsync();
        var authority = new Uri(server.Urls.Single()).Authority;

        var error = await site.Cli.FailAsync(line.Replace("URL", $"http://me:secret@{authority}").Replace("FILE", site.FileOf(Order)));

        Assert.Matches($"^error: .*http://{authority} {expected}", error);
        Assert.DoesNotContain("secret", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Invoice, "proto", "--reference NAME=SUBJECT", "--reference-file NAME=FILE")]
    [InlineData("""{"type":"array","items":"Money"}""", "avsc", "--reference NAME=SUBJECT", "--reference-file NAME=FILE")]
    [InlineData("""{"$ref":"money.json"}""", "json", "--reference NAME=SUBJECT", "--reference-file NAME=FILE")]
    [InlineData(Order, "json", "add --type avro", "add --type avro")]
    public async Task An_invalid_schema_names_the_flag_that_fixes_it(string text, string extension, string online, string offline)
    {
        await using var site = await RegistrySite.StartAsync();
        var file = site.FileOf(text, extension);

        Assert.Contains(online, await site.Cli.FailAsync($"schemas register s {file}"), StringComparison.Ordinal);
        Assert.Contains(online, await site.Cli.FailAsync($"schemas check {file} --subject s"), StringComparison.Ordinal);
        Assert.Contains(offline, await site.Cli.FailAsync($"schemas check {file} --against {file}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schema_can_come_from_standard_input_and_produce_says_which_json_it_expects()
    {
        const string Price = """{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}""";
        await using var site = await RegistrySite.StartAsync();
        Assert.Contains("with --type", await site.Cli.FailAsync("schemas register price -", Price), StringComparison.Ordinal);
        await site.Cli.RunAsync("schemas register price - --type avro", Price);

        const string Produce = "produce t --value-subject price";
        Assert.Contains("one JSON value per line", await site.Cli.FailAsync(Produce, "{\n}"), StringComparison.Ordinal);
        Assert.Contains("as a JSON number", await site.Cli.FailAsync(Produce, "\"12.34\""), StringComparison.Ordinal);
    }
}
