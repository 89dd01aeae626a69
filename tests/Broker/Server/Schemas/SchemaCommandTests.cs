using ActorBroker.Server.Schemas;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Mirrors;
using ActorBroker.Tests.Broker.Server.Support;
using static ActorBroker.Tests.Broker.Server.Schemas.RegistrySite;

namespace ActorBroker.Tests.Broker.Server.Schemas;

public sealed class SchemaCommandTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_subject_is_registered_compared_configured_and_deleted(bool overHttp)
    {
        await using var site = await RegistrySite.StartAsync();
        var via = overHttp ? $" --schema-registry {site.Url}" : "";
        Assert.Equal("Schema 1 is version 1 of subject 'a/b'.\n", await RunAsync($"register a/b {site.FileOf(Order)}"));
        await RunAsync($"register a/b {site.FileOf(OrderWithNote, "txt")} --type avro --normalize");

        Assert.Equal("a/b\n", await RunAsync("list"));
        Assert.Matches("a/b +AVRO +2 +2", await RunAsync("list --details"));
        Assert.Contains("Compatibility: BACKWARD Mode: READWRITE", await RunAsync("describe a/b"), StringComparison.Ordinal);
        Assert.Equal(await RunAsync("get a/b 1"), await RunAsync("get --id 1"));
        Assert.Matches("(?m)^\\+ +\"name\": \"note\",$", await RunAsync("diff a/b"));
        Assert.Contains("compatibility: FULL", await RunAsync("config a/b --compatibility full"), StringComparison.Ordinal);
        Assert.Contains("compatibility: BACKWARD", await RunAsync("config a/b --reset"), StringComparison.Ordinal);
        Assert.Equal("mode: READONLY\n", await RunAsync("mode --set readonly"));
        Assert.Contains("read-only", await site.Cli.FailAsync($"schemas delete a/b{via}"), StringComparison.Ordinal);
        await RunAsync("mode --reset");

        await RunAsync("delete a/b 2");
        Assert.Matches("AVRO +true", await RunAsync("describe a/b --deleted"));
        await RunAsync("delete a/b 2 --permanent");
        foreach (var live in (string[])["a/b", "a/b 1"])
            Assert.Contains("add --force", await site.Cli.FailAsync($"schemas delete {live} --permanent{via}"), StringComparison.Ordinal);
        Assert.Equal("a/b\n", await RunAsync("list --deleted"));
        Assert.Equal(
            "{\"subject\":\"a/b\",\"versions\":[1],\"permanent\":true}\n", await RunAsync("delete a/b --permanent --force --json"));
        await RunAsync($"register c {site.FileOf(Order)}");
        await RunAsync("delete c");
        Assert.Equal("c (deleted)\n", await RunAsync("list --deleted"));
        await RunAsync("delete c --permanent --force");
        Assert.Empty(await RunAsync("list --deleted"));

        Task<string> RunAsync(string line) => site.Cli.RunAsync($"schemas {line}{via}");
    }

    [Fact]
    public async Task A_check_names_the_field_and_the_fix_both_online_and_offline()
    {
        await using var site = await RegistrySite.StartAsync();
        await site.RegisterAsync("orders-value", Order);
        var breaking = site.FileOf(OrderWithRequiredNote);
        var history = $"--against {site.FileOf(Order)} --against {site.FileOf(OrderWithNote)}";

        await site.Cli.RunAsync($"schemas check {site.FileOf(OrderWithNote)} --subject orders-value");
        Assert.Matches("Order.note: .* Fix: ", await site.Cli.FailAsync($"schemas check {breaking} --subject orders-value"));
        var (_, misspelled) = await site.Cli.TryAsync($"schemas check {breaking} --subject order-value");
        Assert.Contains("does not exist", misspelled.Error, StringComparison.Ordinal);

        var offline = new Site("127.0.0.1:1");
        await offline.RunAsync($"schemas check {breaking} {history}");
        Assert.Matches(
            "Order.note: .* Fix: ", await offline.FailAsync($"schemas check {breaking} {history} --compatibility backward_transitive"));
        Assert.Contains("is invalid", await offline.FailAsync($"schemas check {site.FileOf("{")} {history}"), StringComparison.Ordinal);
        var invoice = site.FileOf(Invoice, "proto");
        await offline.RunAsync($"schemas check {invoice} --against {invoice} --reference-file money.proto={site.FileOf(Money)}");
    }

    [Fact]
    public async Task Without_a_registry_commands_say_how_to_start_one_and_records_are_shown_as_before()
    {
        await using var broker = await Site.StartAsync();
        var cli = new Site(broker.BootstrapServers);
        Assert.Contains("serve --schema-registry 8081", await cli.FailAsync("schemas list"), StringComparison.Ordinal);
        await cli.RunAsync("produce t --input-format json", """{"valueBase64":"AAAAAAEC"}""");
        var (exit, io) = await cli.TryAsync("search t");
        Assert.Equal(0, exit);
        Assert.Contains("hex:000000000102", io.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("warning", io.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://me:p%40ss@", "other:secret")]
    [InlineData("http://", "me:p@ss")]
    public async Task Credentials_come_from_the_url_or_the_environment_and_are_never_printed(string prefix, string variable)
    {
        string? authorization = null;
        await using var server = LoopbackHttp.Create(context =>
        {
            authorization = context.Request.Headers.Authorization;
            context.Response.StatusCode = 502;
            return Task.CompletedTask;
        });
        await server.StartAsync();
        var url = prefix + new Uri(server.Urls.Single()).Authority;
        var variables = new Dictionary<string, string> { ["ACTORBROKER_SCHEMA_REGISTRY_AUTH"] = variable };

        var (exit, io) = await TestIo.RunAsync([], variables, ["schemas", "list", "--schema-registry", url]);

        Assert.Equal($"Basic {Convert.ToBase64String("me:p@ss"u8)}", authorization);
        Assert.Equal((1, "error: The schema registry responded with HTTP status 502.\n"), (exit, io.Error));
    }

    [Theory]
    [InlineData("abc", "abc", " a b c")]
    [InlineData("abc", "axc", " a-b+x c")]
    [InlineData("aa", "a", " a-a")]
    [InlineData("abcd", "xbdy", "-a+x b-c d+y")]
    public void A_diff_keeps_the_common_lines(string older, string newer, string expected)
    {
        var lines = SchemaText.Diff([.. older.Select(line => $"{line}")], [.. newer.Select(line => $"{line}")]);
        Assert.Equal(expected, string.Concat(lines.Select(line => $"{line.Change}{line.Text}")));
    }
}
