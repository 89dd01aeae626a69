using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Metrics;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Server.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Sinks;

[Trait("Category", "Slow")]
public sealed class HttpSinkTests : SinkTest
{
    [Fact]
    public async Task A_sink_posts_batches_in_order_with_the_operators_secret_which_no_command_shows()
    {
        string? seen = null;
        Server.Answer = (context, _) => Task.FromResult(seen = $"{context.Request.Headers.Authorization} {context.Request.QueryString}");
        await Client.ProduceAsync("t", 0, "1", "2", "3", "4", "5");
        await RunAsync($"sinks create s --topic t --url {Server.Origin}/in?a=1,2&token=%26 --batch-records 2");
        await UntilAtAsync(5);
        Assert.Equal([["1", "2"], ["3", "4"], ["5"]], Server.Batches);
        Assert.Equal("Bearer c2VjcmV0== ?a=1,2&token=%26", seen);
        Assert.Equal(
            ["s", "t", $"{Server.Origin}/in", "running", "0"],
            (await RunAsync("sinks list")).Lines[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        foreach (var command in (string[])["sinks describe s", "configs describe topic t", $"configs describe broker {Broker.Id} --all"])
            Assert.DoesNotContain("c2VjcmV0", (await RunAsync(command)).Out, StringComparison.Ordinal);
        Assert.Equal(
            ["sink", "s", "t", "0", "5", "5", "0"],
            (await RunAsync("positions list")).Lines[1].Split(' ', StringSplitOptions.RemoveEmptyEntries)[..7]);

        await RunAsync("sinks delete s");
        Assert.Single((await RunAsync("sinks list")).Lines);
        Assert.Single((await RunAsync("positions list")).Lines);
    }

    [Fact]
    public async Task A_sink_continues_after_a_restart_and_after_a_change_of_its_options()
    {
        await CreateAsync();
        await Client.ProduceAsync("t", 0, "1");
        await UntilAtAsync(1);
        await RestartAsync();
        await Client.ProduceAsync("t", 0, "2");
        await UntilAtAsync(2);
        await RunAsync("sinks alter s --batch-records 7");
        await Client.ProduceAsync("t", 0, "3");
        await UntilAtAsync(3);
        Assert.Equal(["1", "2", "3"], Server.Values);
    }

    [Fact]
    public async Task An_altered_sink_continues_at_its_position_with_the_new_options()
    {
        await CreateAsync("--batch-records 1");
        await Client.ProduceAsync("t", 0, "1", "2");
        await UntilAtAsync(2);
        await RunAsync("sinks alter s --reset batch.records --linger-ms 0");
        await Client.ProduceAsync("t", 0, "3", "4");
        await UntilAtAsync(4);
        Assert.Equal([["1"], ["2"], ["3", "4"]], Server.Batches);
        var twice = new AlterSinkRequest(SinkOperation.Update, "s", "t", [new("url", Server.Origin), new("url", "http://other")]);
        Assert.Contains("more than once", (await Client.AskAsync(twice)).ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_committed_records_are_posted_and_markers_leave_no_lag()
    {
        await CreateAsync();
        await using var client = await ActorBrokerClient.ConnectAsync(Broker.BootstrapServers);
        await using var producer = client.CreateTransactionalProducer("p");
        foreach (var value in (string[])["aborted", "committed", "aborted"])
        {
            await using var transaction = await producer.BeginAsync();
            await transaction.SendAsync(new Record<string>("t", null, value));
            await UntilAsync(async () => (await Client.BoundsAsync("t", 0)).End % 2 == 1);
            if (value == "committed") await transaction.CommitAsync();
            else await transaction.AbortAsync();
            await UntilAsync(async () => (await Client.BoundsAsync("t", 0)).End % 2 == 0);
        }
        await UntilAtAsync(6);
        Assert.Equal(["committed"], Server.Values);
    }

    [Fact]
    public async Task A_delayed_record_is_posted_when_it_is_due()
    {
        await Client.CreateAsync("later", 1, ("delivery.delay.ms", "200"));
        await RunAsync($"sinks create s --topic later --url {Server.Origin}");
        await Client.ProduceAsync("later", 0, "1");
        await UntilAtAsync(1);
        Assert.Equal(["1"], Server.Values);
    }

    [Theory]
    [InlineData(400, "")]
    [InlineData(500, " --max-attempts 2")]
    public async Task Only_the_refused_records_of_a_batch_become_dead_letters(int status, string options)
    {
        await Client.CreateAsync("dead", 1, ("errors.deadletterqueue.group.enable", "true"));
        Server.AnswerWith(values => values.Contains("bad") ? status : 200);
        await Client.ProduceAsync("t", 0, "1", "2", "bad", "4", "5", "6", "bad", "8");
        await CreateAsync($"--dead-letters dead{options}");
        await UntilAtAsync(8);
        Assert.Equal(["1", "2", "4", "5", "6", "8"], Server.Values);
        Assert.Equal(["bad", "bad"], await Client.ReadValuesAsync("dead", 0));
        Assert.Contains($"returned {status}", (await RunAsync("dlq show dead --group sink-s")).Out, StringComparison.Ordinal);
        Assert.Equal((6, 2), (Metric("records_total"), Metric("dead_letters_total")));

        await Client.DeleteTopicAsync("dead");
        await Client.ProduceAsync("t", 0, "bad");
        await UntilProblemAsync("writing to dead-letter topic 'dead' failed: the topic does not exist");
    }

    [Fact]
    public async Task Without_a_dead_letter_topic_the_sink_waits_at_a_refused_record_until_an_operator_skips_it()
    {
        Server.AnswerWith(values => values.Contains("bad") ? 422 : 200);
        await Client.ProduceAsync("t", 0, "1", "bad", "3");
        await CreateAsync();
        await UntilProblemAsync("returned 422 for offset 1, and the sink has no dead-letter topic");
        Assert.Equal(1, Metric("failing_partitions"));
        Assert.EndsWith("failing 2", (await RunAsync("sinks list")).Lines[1], StringComparison.Ordinal);
        await RunAsync("sinks reset-offsets s --topic t:0 --shift-by 1 --execute");
        await UntilAtAsync(3);
        Assert.Equal(["1", "3"], Server.Values);
        Assert.Equal(0, Metric("failing_partitions"));
    }

    [Theory]
    [InlineData("slow", "did not respond within 1000 ms")]
    [InlineData("closes", "failed: ")]
    [InlineData("503", "returned 503")]
    [InlineData("401", "returned 401")]
    [InlineData("307", "returned 307, and sinks do not follow redirects")]
    public async Task A_bad_server_is_reported_and_gets_all_records_when_it_has_recovered(string fault, string problem)
    {
        await using var forbidden = await TestServer.StartAsync();
        await Client.CreateAsync("dead", 1, ("errors.deadletterqueue.group.enable", "true"));
        Server.Answer = (context, _) =>
        {
            context.Response.Headers.Location = forbidden.Origin;
            context.Response.StatusCode = int.TryParse(fault, out var status) ? status : 500;
            if (fault == "closes") context.Abort();
            return fault == "slow" ? Task.Delay(Timeout.Infinite, context.RequestAborted) : Task.CompletedTask;
        };
        await CreateAsync("--timeout-ms 1000 --dead-letters dead");
        await Client.ProduceAsync("t", 0, "1", "2");
        await UntilProblemAsync(problem);
        Server.AnswerWith(_ => 200);
        await UntilAtAsync(2);
        Assert.Equal(["1", "2"], Server.Values.Distinct());
        Assert.Empty(forbidden.Batches);
        Assert.Empty(await Client.ReadValuesAsync("dead", 0));
    }

    [Fact]
    public async Task A_server_whose_certificate_is_not_trusted_gets_no_records()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await using var stranger = await TestServer.StartAsync(certificate);
        Configs["sinks.http.allowed.origins"] += $", {stranger.Origin}";
        await RestartAsync();
        await Client.ProduceAsync("t", 0, "1");
        await RunAsync($"sinks create s --topic t --url {stranger.Origin}");
        await UntilProblemAsync("certificate");
        Assert.Empty(stranger.Batches);
    }

    [Fact]
    public async Task An_endless_response_is_not_read()
    {
        Server.Answer = async (context, _) =>
        {
            while (!context.RequestAborted.IsCancellationRequested) await context.Response.WriteAsync(new string('x', 10_000));
        };
        await CreateAsync();
        await Client.ProduceAsync("t", 0, "1");
        await UntilAtAsync(1);
    }

    [Fact]
    public async Task A_sink_that_hangs_has_few_requests_and_stops_no_other_sink()
    {
        var hanging = 0;
        var release = new TaskCompletionSource();
        Server.Answer = (context, _) => context.Request.Path == "/hangs" && Interlocked.Increment(ref hanging) > 0
            ? release.Task
            : Task.CompletedTask;
        await Client.CreateAsync("wide", 10);
        for (var partition = 0; partition < 10; partition++) await Client.ProduceAsync("wide", partition, $"{partition}");
        await RunAsync($"sinks create hangs --topic wide --url {Server.Origin}/hangs --timeout-ms 300000");
        await UntilAsync(() => Volatile.Read(ref hanging) >= 4);
        await RunAsync($"sinks create s --topic wide --url {Server.Origin}");
        await UntilAsync(() => Server.Values.Count == 10);
        Assert.Equal(4, Volatile.Read(ref hanging));
        release.SetResult();
        await UntilAsync(() => Server.Values.Count == 20);
    }

    [Fact]
    public async Task Records_that_were_deleted_before_their_delivery_are_reported()
    {
        Server.AnswerWith(_ => 503);
        await CreateAsync();
        await Client.ProduceAsync("t", 0, "1", "2");
        await UntilProblemAsync("returned 503");
        await Client.DeleteRecordsAsync("t", 0, before: 2);
        await UntilAtAsync(2);
        Assert.True(Log.Has("Warning Skipping 2 offsets of t-0 below offset 2: they were deleted before sink 's'"));
        Assert.Equal(2, Metric("offsets_total", prefix: "actorbroker_skipped"));
    }

    [Fact]
    public async Task A_batch_that_cannot_be_read_is_reported_and_skipped()
    {
        foreach (var value in (string[])["1", "2", "3"]) await Client.ProduceAsync("t", 0, value);
        // The record of the second batch gets a negative length. An earlier release has stored such batches unread.
        await RestartAsync(disk =>
        {
            using var segment = disk.Open("data/t-0/00000000000000000000.log", LogFileMode.OpenExisting);
            var batch = new byte[segment.LengthBytes / 3];
            segment.Read(batch, batch.Length);
            batch[RecordBatchHeader.SizeBytes] = 0x7f;
            segment.Write(TestBatch.With(batch, header => header), batch.Length);
            disk.DeleteFile("data/t-0/00000000000000000000.frames"); // That release had none.
        });
        await CreateAsync();
        await UntilAtAsync(3);
        Assert.Equal(["1", "3"], Server.Values);
        Assert.True(Log.Has("Error Skipping offsets 1 to 1 of t-0, which sink 's' can't read"));
    }

    [Fact]
    public async Task A_batch_with_a_wrong_CRC_stops_the_sink_until_its_loss_is_accepted()
    {
        foreach (var value in (string[])["1", "2", "3"]) await Client.ProduceAsync("t", 0, value);
        await RestartAsync(disk =>
        {
            using var segment = disk.Open("data/t-0/00000000000000000000.log", LogFileMode.OpenExisting);
            segment.Write("?"u8, (segment.LengthBytes / 3 * 2) - 2);
        });
        await CreateAsync();
        await UntilAsync(async () => (await RunAsync("log accept-loss t --json")).Out.Contains("firstOffset", StringComparison.Ordinal));
        Assert.DoesNotContain("3", Server.Values);
        await RunAsync("log accept-loss t --execute");
        await UntilAtAsync(3);
        Assert.Equal(["1", "3"], Server.Values);
    }

    [Fact]
    public async Task A_sink_without_an_offset_is_not_listed_as_caught_up()
    {
        await Client.CreateAsync("first", 1);
        await RunAsync($"sinks create first --topic first --url {Server.Origin}");
        await UntilAtAsync(0, "first");
        await RunAsync("sinks delete first");
        await RunAsync("configs alter topic __share_group_state --add max.message.bytes=70"); // The store rejects each write.
        await Client.ProduceAsync("t", 0, "1");
        await CreateAsync();
        await UntilAsync(() => Log.Has("Failed to load or store the position of sink 's' in t-0: MessageTooLarge"));
        Assert.EndsWith("starting -", (await RunAsync("sinks list")).Lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_with_a_similar_name_neither_stops_nor_moves_a_sink()
    {
        await using var client = await ActorBrokerClient.ConnectAsync(Broker.BootstrapServers);
        await Client.ProduceAsync("t", 0, "1", "2");
        await RunAsync("groups reset-offsets sink-s --topic t --to-offset 1 --execute");
        await using (var consumer = client.CreateConsumer<string>("sink-s"))
        {
            consumer.Subscribe("t");
            await consumer.JoinedAsync();
            await CreateAsync();
            await UntilAtAsync(2);
        }
        await RunAsync("groups delete sink-s");
        await RestartAsync();
        await Client.ProduceAsync("t", 0, "3");
        await UntilAtAsync(3);
        Assert.Equal(["1", "2", "3"], Server.Values);
    }

    [Fact]
    public async Task A_sink_that_is_created_again_starts_at_the_oldest_record()
    {
        await Client.ProduceAsync("t", 0, "1", "2");
        await CreateAsync();
        await UntilAtAsync(2);
        await RunAsync("sinks delete s");
        await CreateAsync();
        await UntilAsync(() => Server.Values.Count == 4);
    }

    [Fact]
    public async Task An_idle_sink_follows_a_reset_at_once()
    {
        await Client.ProduceAsync("t", 0, "1", "2");
        await CreateAsync();
        await UntilAtAsync(2);
        await RunAsync("sinks reset-offsets s --to-earliest");
        await RunAsync("sinks reset-offsets s --to-offset 1 --execute");
        await UntilAsync(() => Server.Values.Count == 3);
        Assert.Equal(["1", "2", "2"], Server.Values);
    }

    [Fact]
    public async Task A_topic_with_a_sink_refuses_a_small_batch_that_expands_to_very_many_bytes()
    {
        await CreateAsync();
        await using var client = await ActorBrokerClient.ConnectAsync(
            Broker.BootstrapServers,
            new() { ["compression.type"] = "zstd", ["max.request.size"] = "50000000", ["buffer.memory"] = "100000000" });
        var error = await Assert.ThrowsAsync<KafkaException>(
            () => client.CreateProducer<byte[]>().SendAsync(new("t", null, new byte[33 << 20])));
        Assert.Equal(ErrorCode.MessageTooLarge, error.Code);
    }

    [Fact]
    public async Task A_server_that_the_operator_no_longer_allows_gets_no_records()
    {
        await CreateAsync();
        await RunAsync($"configs alter broker {Broker.Id} --add sinks.http.allowed.origins=http://other", succeeds: false);
        Assert.Contains(
            "http://other is not listed in the broker setting sinks.http.allowed.origins",
            (await RunAsync("sinks create other --topic t --url http://other/in", succeeds: false)).Error, StringComparison.Ordinal);
        Configs["sinks.http.allowed.origins"] = "";
        await RestartAsync();
        await Client.ProduceAsync("t", 0, "1");
        await UntilProblemAsync("is not listed in the broker setting sinks.http.allowed.origins");
        Assert.Empty(Server.Batches);
        await RunAsync("sinks delete s");
    }

    [Fact]
    public async Task The_dashboard_shows_a_sink_whose_server_is_down_with_its_lag_and_problem()
    {
        await Client.ProduceAsync("t", 0, "1", "2", "3");
        await RunAsync("sinks create s --topic t --url http://127.0.0.1:1");
        await UntilProblemAsync("the request to http://127.0.0.1:1 failed");
        await using var groups = new GroupMetrics(Broker, NullLoggerFactory.Instance);
        await using var web = WebServer.Start(Broker, groups, new HostAndPort("127.0.0.1", 0), NullLoggerFactory.Instance);
        using var http = new HttpClient { BaseAddress = new((await web.UrlAsync())!) };
        await UntilShownAsync("overview", "is failing: the request to", "\"name\":\"sink:s\",\"state\":\"Failing\"", "\"lag\":3");
        await UntilShownAsync("group?name=sink:s", "The sink keeps retrying because the request to");

        async Task UntilShownAsync(string page, params string[] texts)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(90));
            using var events = new StreamReader(await http.GetStreamAsync($"/api/dashboard/live/{page}", timeout.Token));
            for (var line = ""; !texts.All(text => line.Contains(text, StringComparison.Ordinal));)
                line = await events.ReadLineAsync(timeout.Token) ?? throw new EndOfStreamException();
        }
    }

    private Task<TestIo> CreateAsync(string options = "") =>
        RunAsync($"sinks create s --topic t --url {Server.Origin} {options}".TrimEnd());

    private long Metric(string name, string prefix = "actorbroker_sink")
    {
        var sum = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == Broker.Host.Metrics.Meter && instrument.Name == $"{prefix}_{name}")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => sum += value);
        listener.Start();
        listener.RecordObservableInstruments();
        return sum;
    }
}
