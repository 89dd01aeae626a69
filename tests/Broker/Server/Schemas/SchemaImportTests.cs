using ActorBroker.Tests.Broker.Hosting;
using Microsoft.AspNetCore.Http;
using static ActorBroker.Tests.Broker.Server.Schemas.RegistrySite;

namespace ActorBroker.Tests.Broker.Server.Schemas;

public sealed class SchemaImportTests
{
    [Fact]
    public async Task An_import_copies_ids_references_deletions_and_configs_and_can_be_rerun()
    {
        await using var source = await RegistrySite.StartAsync();
        await using var target = await RegistrySite.StartAsync();
        await source.RegisterAsync("orders", Order);
        await source.RegisterAsync("orders", OrderWithNote);
        await source.RegisterInvoiceAsync("invoices");
        foreach (var line in (string[])["delete orders 1", "delete invoices", "delete money", "config orders --compatibility NONE"])
            await source.Cli.RunAsync($"schemas {line}");
        await source.Cli.RunAsync("schemas config --compatibility FULL");

        Assert.Equal("""{"imported":4,"existing":0,"deleted":3,"configs":2,"problems":[]}""", await ImportAsync());
        Assert.Equal("""{"imported":0,"existing":4,"deleted":0,"configs":0,"problems":[]}""", await ImportAsync());
        await source.RegisterAsync("orders", OrderWithRequiredNote);
        await source.Cli.RunAsync("schemas delete orders 2");
        await target.Cli.RunAsync("schemas mode orders --set READONLY");
        Assert.Equal("""{"imported":1,"existing":4,"deleted":1,"configs":0,"problems":[]}""", await ImportAsync());

        await source.Cli.RunAsync("schemas mode orders --set READONLY");
        foreach (var subject in (string[])["orders", "invoices", "money"])
        {
            var describe = $"schemas describe {subject} --deleted";
            Assert.Equal(await source.Cli.RunAsync(describe), await target.Cli.RunAsync(describe));
        }
        Assert.Equal(6, await target.RegisterAsync("names", "\"string\""));

        async Task<string> ImportAsync() => (await target.Cli.QueryAsync($"schemas import --from {source.Url}")).ToJsonString();
    }

    [Fact]
    public async Task An_import_reserves_the_id_of_a_permanently_deleted_schema()
    {
        await using var source = await RegistrySite.StartAsync();
        await using var target = await RegistrySite.StartAsync();
        await source.RegisterAsync("orders", Order);
        await source.RegisterAsync("gone", OrderWithNote);
        await source.Cli.RunAsync("schemas delete gone --permanent --force");
        await target.Cli.RunAsync($"schemas import --from {source.Url}");
        Assert.Equal(3, await target.RegisterAsync("names", "\"string\""));
    }

    [Fact]
    public async Task A_version_that_the_source_registers_during_the_import_is_not_taken_for_a_deleted_one()
    {
        var hasSecondVersion = false;
        await using var source = LoopbackHttp.Create(context =>
        {
            var path = context.Request.Path.Value;
            hasSecondVersion |= path == "/config/a"; // This is the last request for subject "a", which refers to "b".
            (context.Response.StatusCode, var body) = path switch
            {
                "/actorbroker/max-id" => (200, """{"maxId":3}"""),
                "/subjects" => (200, """["a","b"]"""),
                "/subjects/a/versions" => (200, "[1]"),
                "/subjects/b/versions" => (200, hasSecondVersion ? "[1,2]" : "[1]"),
                "/subjects/a/versions/1" =>
                    (200, """{"id":2,"version":1,"schema":"\"int\"","references":[{"name":"b","subject":"b","version":1}]}"""),
                "/subjects/b/versions/1" => (200, """{"id":1,"version":1,"schema":"{\"type\":\"fixed\",\"name\":\"b\",\"size\":1}"}"""),
                "/subjects/b/versions/2" => (200, """{"id":3,"version":2,"schema":"\"long\""}"""),
                _ => (404, ""),
            };
            return context.Response.WriteAsync(body, context.RequestAborted);
        });
        await source.StartAsync();
        await using var target = await RegistrySite.StartAsync();

        var result = await target.Cli.QueryAsync($"schemas import --from {source.Urls.Single()}");

        Assert.Equal("""{"imported":3,"existing":0,"deleted":0,"configs":0,"problems":[]}""", result.ToJsonString());
    }

    [Fact]
    public async Task An_interrupted_import_has_reserved_the_ids_of_the_source()
    {
        await using var source = LoopbackHttp.Create(context =>
        {
            (context.Response.StatusCode, var body) = context.Request.Path.Value switch
            {
                "/subjects" => (200, """["a"]"""),
                "/schemas" => (200, """[{"id":3,"schema":"{}"}]"""),
                "/schemas/ids/3" when context.Request.Query["fetchMaxId"] == "true" => (200, """{"schema":"{}","maxId":40}"""),
                "/subjects/a/versions" => (401, ""),
                _ => (404, ""),
            };
            return context.Response.WriteAsync(body, context.RequestAborted);
        });
        await source.StartAsync();
        await using var target = await RegistrySite.StartAsync();
        await target.Cli.FailAsync($"schemas import --from {source.Urls.Single()}");
        Assert.Equal(41, await target.RegisterAsync("orders", Order));
    }

    [Fact]
    public async Task An_import_warns_if_the_target_cannot_reserve_ids()
    {
        await using var target = LoopbackHttp.Create(context =>
        {
            context.Response.StatusCode = context.Request.Path == "/mode" ? 200 : 404;
            return context.Response.WriteAsync("""{"mode":"READWRITE"}""", context.RequestAborted);
        });
        await target.StartAsync();
        await using var source = await RegistrySite.StartAsync();
        await source.RegisterAsync("orders", Order);
        var report = await source.Cli.FailAsync($"schemas import --from {source.Url} --schema-registry {target.Urls.Single()}");
        Assert.Contains("only IDs above 1 ", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_import_reports_conflicts_contexts_and_data_contracts_and_copies_the_rest()
    {
        Dictionary<string, string> responses = new()
        {
            ["/contexts"] = """[".",".test"]""",
            ["/subjects"] = """["plain","secret","taken"]""",
            ["/subjects/plain/versions"] = "[1]",
            ["/subjects/secret/versions"] = "[1]",
            ["/subjects/taken/versions"] = "[1]",
            ["/subjects/plain/versions/1"] = """{"version":1,"id":100001,"schema":"{\"type\": \"int\"}"}""",
            ["/subjects/secret/versions/1"] =
                """{"version":1,"id":200000,"schema":"\"int\"","ruleSet":{"domainRules":[{"name":"encrypt"}]}}""",
            ["/subjects/taken/versions/1"] = """{"version":1,"id":1,"schema":"\"long\""}""",
            ["/config/plain"] = """{"compatibilityLevel":"FULL","compatibilityGroup":"major"}""",
        };
        await using var source = LoopbackHttp.Create(context =>
        {
            context.Response.StatusCode = responses.TryGetValue(context.Request.Path.Value!, out var body) ? 200 : 404;
            return context.Response.WriteAsync(body ?? "", context.RequestAborted);
        });
        await source.StartAsync();
        await using var target = await RegistrySite.StartAsync();
        await target.RegisterAsync("taken", Order);

        foreach (var summary in (string[])["Imported 1 version and 1 config.", "Imported 0 versions and 0 configs. Already present: 1."])
        {
            var report = await target.Cli.FailAsync($"schemas import --from {source.Urls.Single()}");
            Assert.All(
                [summary, "Problems: 4.", "Context '.test'", "'secret': Data contracts", "'taken': The target has", "compatibilityGroup"],
                expected => Assert.Contains(expected, report, StringComparison.Ordinal));
        }
        Assert.Equal(100001, (int)(await target.Cli.QueryAsync("schemas get plain"))["id"]!);
        Assert.Equal("mode: READWRITE\n", await target.Cli.RunAsync("schemas mode"));
        Assert.Equal(200001, await target.RegisterAsync("names", "\"string\""));
    }
}
