using System.Text.Json;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.EndToEnd;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.DeadLetters;

/// <summary>Grouping, inspecting, editing and discarding the letters of a dead-letter topic.</summary>
public sealed class TopicTriageTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task The_filter_of_each_cause_selects_exactly_its_dead_letters()
    {
        await CreateAsync(
            "causes",
            DeadLetterOf("jobs", "a", ("group", "g"), ("exception.type", "Timeout"), ("message", "order 1")),
            DeadLetterOf("jobs", "b", ("group", "g"), ("exception.type", "Timeout"), ("message", "order 2")),
            DeadLetterOf("jobs", "c", ("exception.type", "Timeout")),
            DeadLetterOf("jobs", "d", ("message", "expired")),
            DeadLetterOf("jobs", "e", ("message", "expired twice")),
            DeadLetterOf("--all\0 $(x)", "f"),
            """{"value":"g"}""");

        var causes = (await JsonAsync("dlq summary")).Where(cause => Text(cause, "source") == "causes").ToList();

        Assert.Equal([2, 1, 1, 1, 1, 1], causes.Select(cause => cause.GetProperty("count").GetInt32()));
        string[] fields = ["origin", "group", "reason", "message"];
        Assert.Equal(["jobs", "g", "failed", "order 1"], fields.Select(field => Text(causes[0], field)));
        Assert.DoesNotContain(causes, cause => cause.GetProperty("isPartial").GetBoolean() || cause.GetProperty("isQueue").GetBoolean());
        List<string> selections = [];
        foreach (var cause in causes)
        {
            var filter = string.Join(' ', cause.GetProperty("filter").EnumerateArray());
            selections.Add(string.Concat(await PendingAsync($"causes {filter}")));
            var result = (await broker.RunAsync($"dlq discard causes {filter} --json")).Json;
            Assert.Equal(cause.GetProperty("count").GetInt32(), result.GetProperty("discarded").GetInt32());
        }

        Assert.Equal(["ab", "c", "d", "e", "f", "g"], selections.Order(StringComparer.Ordinal));
        Assert.Empty(await JsonAsync("dlq summary causes"));
    }

    [Fact]
    public async Task A_summary_says_when_it_is_partial_and_does_not_count_handled_dead_letters_against_its_limit()
    {
        var bulk = Enumerable.Repeat(DeadLetterOf("bulk", "x"), 1500);
        await CreateAsync("many", [DeadLetterOf("jobs", "first"), .. bulk, DeadLetterOf("mails", "last")]);
        foreach (var limit in (string[])["--max-examined 1501", "--max-causes 2"])
        {
            var partial = await JsonAsync($"dlq summary many {limit}");
            Assert.Equal([true, true], partial.Select(cause => cause.GetProperty("isPartial").GetBoolean()));
        }

        await broker.RunAsync("dlq discard many --origin bulk");

        var causes = await JsonAsync("dlq summary many --max-examined 2");
        Assert.Equal([false, false], causes.Select(cause => cause.GetProperty("isPartial").GetBoolean()));
        Assert.Equal(["first", "last"], await PendingAsync("many"));
    }

    [Fact]
    public async Task Discarded_dead_letters_are_not_redriven_and_a_dry_run_discards_nothing()
    {
        await broker.RunAsync("topics create kept --partitions 1");
        await CreateAsync("dropped", DeadLetterOf("kept", "a"), DeadLetterOf("kept", "b"), DeadLetterOf("kept", "c"));
        Assert.Equal("Would discard 3 dead letters from 'dropped'.\n", (await broker.RunAsync("dlq discard dropped --all --dry-run")).Out);
        await broker.RunAsync("dlq discard dropped --offsets 0:1");
        Assert.Equal(["a", "c"], await PendingAsync("dropped"));
        Assert.Single(await JsonAsync("dlq show dropped --offsets 0:1"));
        foreach (var verb in (string[])["discard", "redrive", "show --pending"])
            Assert.Contains("No matching dead letter", await broker.FailAsync($"dlq {verb} dropped --offsets 0:1,0:9,7:0"));

        Assert.Equal(2, (await broker.RunAsync("dlq redrive dropped --json")).Json.GetProperty("sent").GetInt32());
        Assert.Equal(["a", "c"], (await broker.RunAsync("consume kept --from-beginning --max-messages 2")).Lines);
        Assert.Contains("is not a dead-letter topic", await broker.FailAsync("dlq discard kept --all"));
    }

    [Fact]
    public async Task A_slow_command_does_not_bring_back_the_dead_letters_that_another_one_has_discarded()
    {
        await CreateAsync("shared", DeadLetterOf("t", "a"), DeadLetterOf("t", "b"), DeadLetterOf("t", "c"), DeadLetterOf("t", "d"));
        await using var client = broker.Connect();
        var slow = await TopicDeadLetters.OpenAsync(client, "shared", default);
        var planned = await slow.PlanAsync((record, _) => Task.FromResult(record.Offset.Value != 2), default);

        await broker.RunAsync("dlq discard shared --offsets 0:0");
        await slow.CommitAsync(planned, default);
        Assert.Equal(["b", "d"], await PendingAsync("shared"));
    }

    [Fact]
    public async Task An_edited_dead_letter_reaches_its_origin_once_with_the_new_value()
    {
        await broker.RunAsync("topics create fixed --partitions 1");
        await CreateAsync("edited", DeadLetterOf("fixed", "a"), DeadLetterOf("fixed", "broken"), DeadLetterOf("missing", "c"));
        await broker.FailAsync("dlq redrive edited --offsets 0:1 --edit --to other", "forged");
        Assert.Contains("was not sent", await broker.FailAsync("dlq redrive edited --offsets 0:2 --edit", "lost"));

        await broker.RunAsync("dlq redrive edited --offsets 0:1 --edit", "repaired");

        await broker.FailAsync("dlq redrive edited --offsets 0:1 --edit", "again");
        Assert.Equal(["a", "c"], await PendingAsync("edited"));
        Assert.Equal(["repaired"], (await broker.RunAsync("consume fixed --from-beginning --max-messages 1")).Lines);
    }

    [Fact]
    public async Task Values_are_truncated_at_a_character_and_binary_ones_become_base64()
    {
        await CreateAsync("values", DeadLetterOf("jobs", "aäb"), """{"valueBase64":"AP8A"}""", """{"key":"tombstone"}""");
        var rows = await JsonAsync("dlq show values --values --max-value-bytes 2");
        Assert.Equal(["a", "4", "True"], ((string[])["value", "size", "isTruncated"]).Select(name => $"{rows[0].GetProperty(name)}"));
        Assert.Equal("AP8=", Text(rows[1], "valueBase64"));
        Assert.Null(Text(rows[2], "value"));
        Assert.Equal(JsonValueKind.Null, rows[2].GetProperty("size").ValueKind);
    }

    [Theory]
    [InlineData("discard t")]
    [InlineData("discard t --all --origin jobs")]
    [InlineData("discard t --reason ")]
    [InlineData("discard t --offsets 17")]
    [InlineData("discard t --cause timeout")]
    [InlineData("redrive t --edit")]
    [InlineData("redrive t --edit --offsets 0:1,0:2")]
    [InlineData("redrive t --edit --offsets 0:1")]
    public async Task A_missing_or_malformed_selection_is_a_usage_error(string line) =>
        Assert.Equal(2, (await TestIo.RunAsync("", ["dlq", .. TestIo.Split(line), "-b", broker.Servers])).Exit);

    private static string? Text(JsonElement json, string field) => json.GetProperty(field).GetString();

    private static string DeadLetterOf(
        string origin, string value, params (string Name, string Value)[] more) => JsonSerializer.Serialize(new
        {
            value,
            headers = more.Append((Name: "topic", Value: origin)).Append((Name: "reason", Value: "failed"))
                .Select(header => new { key = $"__dlq.errors.{header.Name}", value = header.Value }),
        });

    private async Task CreateAsync(string topic, params string[] deadLetters)
    {
        await broker.RunAsync($"topics create {topic} --partitions 1");
        await broker.RunAsync($"produce {topic} --input-format json", string.Join('\n', deadLetters));
    }

    private async Task<List<JsonElement>> JsonAsync(string line) => [.. (await broker.RunAsync($"{line} --json")).Json.EnumerateArray()];

    private async Task<IEnumerable<string?>> PendingAsync(string selection) =>
        (await JsonAsync($"dlq show {selection} --pending --values")).Select(row => Text(row, "value"));
}
