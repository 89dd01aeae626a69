using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Web.Rest;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>Each test has topics and groups of its own.</summary>
[Trait("Category", "Slow")]
public sealed class RestTests(WebFixture web) : IClassFixture<WebFixture>
{
    [Fact]
    public async Task Records_that_are_sent_as_JSON_are_read_as_JSON()
    {
        var sent = await PostAsync("/api/topics/json/records", """
            [
              { "key": "a", "value": { "id": 1, "names": ["x"] }, "headers": { "from": "test" }, "partition": 0 },
              { "value": "text", "timestamp": 5 },
              { "key": "a" },
              { "keyBase64": "/w==", "valueBase64": "AP8=" }
            ]
            """);
        Assert.Equal([0, 1, 2, 3], sent.EnumerateArray().Select(r => r.GetProperty("offset").GetInt64()).Order());
        var page = await GetAsync("/api/topics/json/records?waitMs=30000");
        var records = page.GetProperty("records").EnumerateArray().ToList();
        Assert.Equal("""{"id":1,"names":["x"]}""", records[0].GetProperty("value").GetRawText());
        Assert.Equal("test", records[0].GetProperty("headers").GetProperty("from").GetString());
        Assert.Equal(("text", 5), (records[1].GetProperty("value").GetString(), records[1].GetProperty("timestamp").GetInt64()));
        Assert.False(records[2].TryGetProperty("value", out _)); // A tombstone.
        Assert.Equal(
            ("/w==", "AP8="), (records[3].GetProperty("keyBase64").GetString(), records[3].GetProperty("valueBase64").GetString()));
        Assert.Equal("0:4", page.GetProperty("next").GetString());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("image/png")]
    public async Task Any_other_body_is_the_value(string? contentType)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/topics/binary/records?key=k&partition=0")
        {
            Content = new ByteArrayContent([0, 1, 0xFF]) { Headers = { ContentType = contentType is null ? null : new(contentType) } },
            Headers = { { "Record-Origin", "camera" } },
        };
        using var response = await web.Http.SendAsync(request);
        response.EnsureSuccessStatusCode();
        var record = (await GetAsync("/api/topics/binary/records?waitMs=30000")).GetProperty("records")[0];
        Assert.Equal(("k", "AAH/"), (record.GetProperty("key").GetString(), record.GetProperty("valueBase64").GetString()));
        Assert.Equal("camera", record.GetProperty("headers").GetProperty("Origin").GetString());
    }

    [Theory]
    [InlineData("half-emoji")]
    [InlineData("deep")]
    public async Task JSON_that_can_not_be_part_of_an_answer_is_read_as_text(string topic)
    {
        var value = topic == "deep" ? new string('[', 63) + new string(']', 63) : """{"text":"hi \ud83d"}""";
        var bytes = Convert.ToBase64String(Encoding.UTF8.GetBytes(value));
        await PostAsync($"/api/topics/{topic}/records", $$"""[{ "valueBase64": "{{bytes}}" }, { "value": "after" }]""");
        Assert.Equal([value, "after"], ValuesOf(await GetAsync($"/api/topics/{topic}/records?waitMs=30000")));
        Assert.Equal([value, "after"], ValuesOf(await PostAsync($"/api/groups/{topic}/poll?topic={topic}&waitMs=30000", "")));
    }

    [Fact]
    public async Task A_member_whose_answer_was_not_sent_can_not_commit_its_records()
    {
        await PostAsync("/api/topics/unsent/records", """{ "value": "0" }""");
        await using var members = new RestMembers(web.Client);
        var member = new RestMember("unsent", "m");
        var wait = TimeSpan.FromSeconds(60);
        await Assert.ThrowsAsync<IOException>(
            () => members.ReadAsync(member, "unsent", 1, wait, static _ => throw new IOException(), default));
        await Assert.ThrowsAsync<Microsoft.AspNetCore.Http.BadHttpRequestException>(() => members.CommitAsync(member, default));
        Assert.Equal(["0"], ValuesOf(await PostAsync("/api/groups/unsent/poll?topic=unsent&waitMs=60000", "")));
    }

    [Fact]
    public async Task A_reader_continues_where_it_was_and_waits_for_new_records()
    {
        await PostAsync("/api/topics/pages/records", """[{ "value": "0" }, { "value": "1" }, { "value": "2" }]""");
        var first = await GetAsync("/api/topics/pages/records?max=2&waitMs=30000");
        var next = first.GetProperty("next").GetString();
        Assert.Equal("0:2", next);
        Assert.Equal(["2"], ValuesOf(await GetAsync($"/api/topics/pages/records?from={next}&waitMs=30000")));
        var waiting = GetAsync("/api/topics/pages/records?from=0:3&waitMs=30000");
        await PostAsync("/api/topics/pages/records", """{ "value": "3", "timestamp": 1000 }""");
        Assert.Equal(["3"], ValuesOf(await waiting));
        Assert.Equal(["0", "1", "2", "3"], ValuesOf(await GetAsync("/api/topics/pages/records?from=2020-01-01T00:00:00Z&waitMs=30000")));
        Assert.Empty(ValuesOf(await GetAsync("/api/topics/pages/records?from=latest&waitMs=0")));
    }

    [Fact]
    public async Task A_member_of_a_group_reads_again_what_it_has_not_committed()
    {
        await PostAsync("/api/topics/grouped/records", """[{ "value": "0" }, { "value": "1" }, { "value": "2" }]""");
        const string poll = "/api/groups/team%2Fmails/poll?topic=grouped&waitMs=30000&max=1";
        Assert.Equal(["0"], ValuesOf(await PostAsync(poll, "")));
        using (var commit = await web.Http.PostAsync("/api/groups/team%2Fmails/commit", null)) Assert.Equal(
            HttpStatusCode.NoContent, commit.StatusCode);
        Assert.Equal(["1"], ValuesOf(await PostAsync(poll, "")));
        var group = await GetAsync("/api/groups/team%2Fmails");
        Assert.Equal("team/mails", group.GetProperty("name").GetString());
        Assert.Equal(2, group.GetProperty("partitions")[0].GetProperty("lag").GetInt64());
        using (var leave = await web.Http.DeleteAsync("/api/groups/team%2Fmails/members/default")) Assert.Equal(
            HttpStatusCode.NoContent, leave.StatusCode);
        Assert.Equal(["1"], ValuesOf(await PostAsync(poll + "&member=other", "")));
    }

    [Fact]
    public async Task A_request_that_waits_for_its_turn_ends_when_the_member_leaves()
    {
        await PostAsync("/api/topics/left/records", """{ "value": "0" }""");
        const string poll = "/api/groups/leaving/poll?topic=left";
        await PostAsync(poll + "&waitMs=30000", "");
        var polls = Enumerable.Range(0, 3).Select(_ => web.Http.PostAsync(poll + "&waitMs=500", null)).ToList();
        using (var leave = await web.Http.DeleteAsync("/api/groups/leaving/members/default")) Assert.Equal(
            HttpStatusCode.NoContent, leave.StatusCode);
        foreach (var response in await Task.WhenAll(polls).WaitAsync(TimeSpan.FromSeconds(90)))
            Assert.Contains(response.StatusCode, new[] { HttpStatusCode.OK, HttpStatusCode.Conflict });
    }

    [Fact]
    public async Task Headers_with_bytes_or_equal_names_are_complete()
    {
        await PostAsync("/api/topics/headers/records", """
            { "headersBase64": [{ "key": "a", "value": "AP8=" }, { "key": "a", "value": "MQ==" }, { "key": "a" }] }
            """);
        var record = (await GetAsync("/api/topics/headers/records?waitMs=30000")).GetProperty("records")[0];
        Assert.False(record.TryGetProperty("headers", out _));
        Assert.Equal(
            """[{"key":"a","value":"AP8="},{"key":"a","value":"MQ=="},{"key":"a"}]""", record.GetProperty("headersBase64").GetRawText());
    }

    [Fact]
    public async Task A_reader_at_a_deleted_offset_continues_with_the_first_record_that_is_left()
    {
        await PostAsync("/api/topics/trimmed/records", """[{ "value": "0" }, { "value": "1" }, { "value": "2" }]""");
        var broker = await web.Client.AnyAsync(default);
        await broker.SendAsync(new DeleteRecordsRequest([new("trimmed", [new(0, new(2))])], TimeoutMs: 30_000), default);
        Assert.Equal(["2"], ValuesOf(await GetAsync("/api/topics/trimmed/records?from=0:1&waitMs=30000")));
    }

    [Fact]
    public async Task A_start_must_name_the_partition_that_is_read()
    {
        await PostAsync("/api/topics/starts/records", """{ "value": "0" }""");
        Assert.Equal(["0"], ValuesOf(await GetAsync("/api/topics/starts/records?from=0:0&partition=0&waitMs=30000")));
        await Errors_are_problem_details_with_Kafkas_name("/api/topics/starts/records?from=7:0", 404, "UNKNOWN_TOPIC_OR_PARTITION");
        await Errors_are_problem_details_with_Kafkas_name("/api/topics/starts/records?from=7:0&partition=0", 400, null);
    }

    [Fact]
    public async Task A_field_of_the_wrong_type_is_named()
    {
        using var response = await web.Http.PostAsync("/api/topics/typed/records", JsonContent.Create(new { key = 17, value = 1 }));
        Assert.Contains("$.key has the wrong type", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_has_mistyped_its_topic_can_poll_the_right_one()
    {
        await PostAsync("/api/topics/spelt/records", """{ "value": "0" }""");
        using var mistyped = await web.Http.PostAsync("/api/groups/spellers/poll?topic=splet&waitMs=10", null);
        using var right = await web.Http.PostAsync("/api/groups/spellers/poll?topic=spelt&waitMs=10", null);
        Assert.Equal((404, 200), ((int)mistyped.StatusCode, (int)right.StatusCode));
    }

    [Theory]
    [InlineData("/api/groups/lost/poll?topic=missing&waitMs=10", "", "text/plain", 404)]
    [InlineData("/api/topics/form/records", "value=1", "application/x-www-form-urlencoded", 415)]
    [InlineData("/api/dashboard/commands", "{}", "application/json", 400)]
    public async Task A_post_that_would_do_nothing_useful_is_refused(string path, string body, string contentType, int status)
    {
        using var response = await web.Http.PostAsync(path, new StringContent(body, Encoding.UTF8, contentType));
        Assert.Equal(status, (int)response.StatusCode);
        Assert.NotEmpty((await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("detail").GetString()!);
    }

    [Theory]
    [InlineData("/api/topics/bad/records?partition=x")]
    [InlineData("/api/groups/g/poll")]
    public async Task A_wrong_parameter_is_no_other_request(string path)
    {
        using var response = await web.Http.PostAsync(path, new ByteArrayContent([1]));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Fact]
    public async Task Brokers_and_topics_have_the_paths_of_ZooKeeper()
    {
        await PostAsync("/api/topics/registered/records", """{ "value": "0" }""");
        Assert.Equal("[0]", (await GetAsync("/brokers/ids")).GetRawText());
        Assert.Equal("127.0.0.1", (await GetAsync("/brokers/ids/0")).GetProperty("host").GetString());
        Assert.Contains("registered", (await GetAsync("/brokers/topics")).GetRawText(), StringComparison.Ordinal);
        Assert.Equal("""{"partitions":{"0":[0]}}""", (await GetAsync("/brokers/topics/registered")).GetRawText());
        Assert.Equal(0, (await GetAsync("/brokers/topics/registered/Partitions/0")).GetProperty("leader").GetInt32());
    }

    [Theory]
    [InlineData("/api/topics/missing", 404, "UNKNOWN_TOPIC_OR_PARTITION")]
    [InlineData("/api/topics/missing/records", 404, "UNKNOWN_TOPIC_OR_PARTITION")]
    [InlineData("/api/topics/missing/records?from=0:15", 404, "UNKNOWN_TOPIC_OR_PARTITION")]
    [InlineData("/api/groups/missing", 404, "GROUP_ID_NOT_FOUND")]
    [InlineData("/api/topics/missing/records?from=yesterday", 400, null)]
    [InlineData("/api/topics/missing/records?max=0", 400, null)]
    [InlineData("/api/topics/missing/records?max=many", 400, null)]
    [InlineData("/brokers/ids/7", 404, null)]
    [InlineData("/api/nothing", 404, null)]
    public async Task Errors_are_problem_details_with_Kafkas_name(string path, int status, string? kafkaError)
    {
        using var response = await web.Http.GetAsync(path);
        var problem = await response.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal((status, status), ((int)response.StatusCode, problem.GetProperty("status").GetInt32()));
        Assert.NotEmpty(problem.GetProperty("detail").GetString()!);
        Assert.Equal(kafkaError, problem.TryGetProperty("kafkaError", out var name) ? name.GetString() : null);
    }

    [Theory]
    [InlineData("{ \"value\": ")]
    [InlineData("{ \"valueBase64\": \"*\" }")]
    [InlineData("{ \"partition\": \"x\" }")]
    [InlineData("{ \"value\": \"\\ud800\" }")]
    [InlineData("{ \"vaule\": 1 }")]
    [InlineData("3")]
    [InlineData("null")]
    public async Task A_body_that_is_no_record_is_refused(string body)
    {
        using var response = await web.Http.PostAsync(
            "/api/topics/bad/records", new StringContent(body, Encoding.UTF8, "application/json"));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Fact]
    public async Task A_request_has_a_limited_number_of_records()
    {
        var body = $"[{string.Join(',', Enumerable.Repeat("{}", 10_001))}]";
        using var response = await web.Http.PostAsync(
            "/api/topics/bad/records", new StringContent(body, Encoding.UTF8, "application/json"));
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, response.StatusCode);
    }

    [Fact]
    public async Task A_member_of_a_share_group_gets_again_what_it_has_released_or_not_answered()
    {
        const string group = "/api/share-groups/queue", poll = $"{group}/poll?topic=queue&waitMs=30000";
        await PostAsync(
            "/api/topics/queue/records", $"[{string.Join(',', "abcd".Select(v => $$"""{ "value": "{{v}}", "partition": 0 }"""))}]");
        Assert.Equal(HttpStatusCode.NotFound, await AcknowledgeAsync("[]"));
        Assert.Equal(["a", "b", "c", "d"], ValuesOf(await PostAsync(poll, "")));
        Assert.Equal(
            HttpStatusCode.Conflict, await AcknowledgeAsync("""[{ "partition": 0, "offset": 3 }, { "partition": 0, "offset": 4 }]"""));
        foreach (var wrong in new[] { "[null]", "[{}]", "{", """[{ "partition": 0, "offset": 3, "type": "gap" }]""" })
            Assert.Equal(HttpStatusCode.BadRequest, await AcknowledgeAsync(wrong));
        Assert.Equal(HttpStatusCode.NoContent, await AcknowledgeAsync("""
            [{ "partition": 0, "offset": 0 }, { "partition": 0, "offset": 1, "type": "reject" },
             { "partition": 0, "offset": 2, "type": "release" }]
            """));
        var again = await PostAsync(poll, "");
        Assert.Equal(["c", "d"], ValuesOf(again));
        Assert.Equal(2, again.GetProperty("records")[0].GetProperty("deliveryCount").GetInt32());
        using var left = await web.Http.DeleteAsync($"{group}/members/default");
        Assert.Equal(["c", "d"], ValuesOf(await PostAsync($"{poll}&member=next", "")));

        using var mistyped = await web.Http.PostAsync($"{group}/poll?topic=qeue&waitMs=0", null);
        Assert.Equal(HttpStatusCode.NotFound, mistyped.StatusCode);

        async Task<HttpStatusCode> AcknowledgeAsync(string json)
        {
            using var response = await web.Http.PostAsync(
                $"{group}/acknowledge", new StringContent(json, Encoding.UTF8, "application/json"));
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task A_managed_topic_rejects_records_and_names_its_owner()
    {
        using var kafka = await TestKafkaClient.ConnectAsync(web.Broker);
        await kafka.TryCreateAsync(new() { Name = "managed", Kind = TopicKind.Changelog, Owner = "shop-counts" });
        using var body = new StringContent("value");
        using var response = await web.Http.PostAsync("/api/topics/managed/records?key=k", body);
        Assert.InRange((int)response.StatusCode, 400, 499);
        Assert.Contains("shop-counts", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_API_describes_itself()
    {
        var document = await GetAsync("/api/openapi.json");
        Assert.StartsWith("3.1.", document.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        var paths = document.GetProperty("paths");
        Assert.True(paths.GetProperty("/api/topics/{topic}/records").TryGetProperty("post", out _));
    }

    private static List<string?> ValuesOf(JsonElement page) =>
        [.. page.GetProperty("records").EnumerateArray().Select(r => r.GetProperty("value").GetString())];

    private async Task<JsonElement> PostAsync(string path, string json)
    {
        using var response = await web.Http.PostAsync(path, new StringContent(json, Encoding.UTF8, "application/json"));
        return await ReadAsync(response);
    }

    private async Task<JsonElement> GetAsync(string path)
    {
        using var response = await web.Http.GetAsync(path);
        return await ReadAsync(response);
    }

    private static async Task<JsonElement> ReadAsync(HttpResponseMessage response)
    {
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonSerializer.Deserialize<JsonElement>(text);
    }
}
