using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Unit.Core.Sinks;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class SinkRulesTests
{
    private static readonly ControllerPolicy Allowing = Clusters.DefaultPolicy with
    {
        Settings = Clusters.DefaultPolicy.Settings with
        {
            Given = ImmutableDictionary<string, string>.Empty.Add("sinks.files.dir", "/lake")
                .Add("sinks.files.allowed.urls", "s3://lake/events, az://archive/")
                .Add("sinks.http.allowed.origins", "https://api.example.com, http://10.0.0.5:8080"),
        },
    };

    private readonly Clusters _cluster = new() { Policy = Allowing };

    public SinkRulesTests()
    {
        _cluster.Register(0);
        foreach (var topic in (string[])["a", "b"]) Assert.True(_cluster.Create(topic).Result.IsOk);
    }

    [Theory]
    [InlineData("s?url=https://api.example.com/in")]
    [InlineData("s?url=HTTPS://API.example.com:443")]
    [InlineData("s-1_a?url=http://10.0.0.5:8080&batch.records=1")]
    [InlineData("s?format=parquet&linger.ms=0")]
    [InlineData("s?format=parquet&url=s3://lake/events")]
    [InlineData("s?format=parquet&url=s3://lake/events/env=prod/v1.0/")]
    [InlineData("s?format=jsonl&url=az://archive")]
    public void An_allowed_target_is_accepted(string sink) => Assert.Equal(ApiResult.Ok, Add("a", sink));

    [Fact]
    public void A_bucket_is_rejected_while_a_broker_of_the_previous_release_may_lead()
    {
        var cluster = new Clusters { Policy = Allowing, Versions = new(MetadataVersion.V7, MetadataVersion.V7) };
        cluster.Register(0);
        cluster.Create("a");
        var options = ImmutableSortedDictionary<string, string>.Empty.Add("format", "jsonl").Add("url", "az://archive");

        var answer = cluster.Do(new ControllerCommand.ChangeSink(SinkOperation.Create, "s", "a", new(99), options));

        var result = Assert.IsType<ControllerCommand.ChangeSink.Answer>(answer).Result;
        Assert.Contains("requires metadata.version 8", result.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s?url=http://api.example.com", "is not listed in the broker setting sinks.http.allowed.origins")]
    [InlineData("s?url=https://api.example.com:444", "is not listed in")]
    [InlineData("s?url=https://api.example.com.evil.org", "is not listed in")]
    [InlineData("s?url=https://evil.org#@api.example.com", "is not listed in")]
    [InlineData("s?url=https://api.example.com@evil.org", "not include credentials")]
    [InlineData("s?url=file:///etc/passwd", "must start with http")]
    [InlineData("s?format=jsonl&url=s3://lake", "is not under a URL listed in the broker setting sinks.files.allowed.urls")]
    [InlineData("s?format=jsonl&url=s3://lake/events-private", "is not under")]
    [InlineData("s?format=jsonl&url=s3://lake/Events", "is not under")]
    [InlineData("s?format=jsonl&url=s3://archive", "is not under")]
    [InlineData("s?format=jsonl&url=az://archive2", "is not under")]
    [InlineData("s?format=jsonl&url=s3://lake/events/../private", "must be s3://BUCKET")]
    [InlineData("s?format=jsonl&url=s3://lake/events/%2e%2e/private", "must be s3://BUCKET")]
    [InlineData("s?format=jsonl&url=s3://lake/events/x\\..\\..\\private", "must be s3://BUCKET")]
    [InlineData("s?format=jsonl&url=s3://lake/events//x", "must be s3://BUCKET")]
    [InlineData("s?format=jsonl&url=s3://id:key@lake/events", "must be s3://BUCKET")]
    [InlineData("s?format=jsonl&url=https://api.example.com", "must be s3://BUCKET")]
    [InlineData("s?url=s3://lake/events", "requires 'format'")]
    [InlineData("s?format=jsonl&url=s3://lake/events&dead.letters=b", "does not support option 'dead.letters'")]
    [InlineData("..?format=jsonl", "Sink names must")]
    [InlineData("a/b?format=jsonl", "Sink names must")]
    [InlineData("_s?format=jsonl", "Sink names must")]
    [InlineData("s", "either 'url' or 'format'")]
    [InlineData("s?format=../x", "jsonl or parquet")]
    [InlineData("s?format=jsonl&timeout.ms=1", "does not support option 'timeout.ms'")]
    [InlineData("s?format=jsonl&batch.bytes=2000000000", "a number from 1 to 33554432")]
    [InlineData("s?url=https://api.example.com&max.attempts=3", "requires 'dead.letters'")]
    [InlineData("s?url=https://api.example.com&dead.letters=a", "can't use its source topic")]
    [InlineData("s?url=https://api.example.com&dead.letters=b", "Can't use 'b' as a dead-letter topic")]
    public void A_wrong_sink_is_refused(string sink, string message) =>
        Assert.Contains(message, Add("a", sink).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("s?format=jsonl", "sinks.files.dir is not set")]
    [InlineData("s?url=http://127.0.0.1", "is not listed in the broker setting sinks.http.allowed.origins")]
    [InlineData("s?format=jsonl&url=s3://lake", "sinks.files.allowed.urls is not set")]
    public void By_default_no_target_is_allowed(string sink, string message)
    {
        var cluster = Clusters.Of(1);
        cluster.Create("t");
        Assert.Contains(message, Change(cluster, SinkOperation.Create, "t", sink).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_sink_keeps_its_id_until_it_is_deleted_and_each_change_marks_its_topic()
    {
        var topic = _cluster.Image.Topic("a")!.Id;
        var created = Assert.Single(Changed(SinkOperation.Create, "s?format=jsonl"));
        var updated = Assert.Single(Changed(SinkOperation.Update, "s?format=parquet"));
        Assert.Equal((created.Id, 1, "parquet"), (updated.Id, updated.Revision, Sink.Of(updated).Format));
        Assert.Equal(Clusters.Show(_cluster.State), Clusters.Show(ClusterSnapshot.Of(_cluster.State).Restore()));
        Assert.Empty(Changed(SinkOperation.Delete, "s"));
        Assert.NotEqual(created.Id, Assert.Single(Changed(SinkOperation.Create, "s?format=jsonl")).Id);

        ImmutableArray<SinkImage> Changed(SinkOperation operation, string sink)
        {
            var before = _cluster.Image;
            Assert.Equal(ApiResult.Ok, Change(_cluster, operation, "a", sink));
            Assert.Equal(topic, Assert.Single(_cluster.Image.TopicsChangedSince(before)).Id);
            return _cluster.Image.SinksOf(topic);
        }
    }

    /// <summary>The client's permissions are checked for the topic that it names.</summary>
    [Fact]
    public void Neither_configs_nor_a_command_for_another_topic_change_a_sink()
    {
        Assert.True(Add("a", "s?format=jsonl").IsOk);
        var sink = _cluster.Image.Sink("s");
        Assert.True(_cluster.Configure(ConfigResource.Topic("a"), replace: true, new ConfigEdit("retention.ms", default, "5")).IsOk);
        Assert.Equal(ErrorCode.ResourceNotFound, Change(_cluster, SinkOperation.Update, "b", "s?format=parquet").Error);
        Assert.True(Change(_cluster, SinkOperation.Delete, "b", "s").IsOk);
        Assert.Same(sink, _cluster.Image.Sink("s"));
    }

    [Fact]
    public void A_name_belongs_to_one_sink_until_its_topic_is_deleted()
    {
        Assert.True(Add("a", "s?format=jsonl").IsOk);
        Assert.True(Add("a", "s?format=jsonl").IsOk); // A client may repeat its request.
        Assert.Equal("Sink 's' already exists.", Add("a", "s?format=parquet").Message);
        Assert.Equal("Sink 's' already exists.", Add("b", "s?format=jsonl").Message);
        _cluster.Delete("a");
        Assert.True(Add("b", "s?format=jsonl").IsOk);
    }

    [Fact]
    public void A_sink_that_has_lost_its_dead_letter_topic_does_not_block_other_changes()
    {
        _cluster.Create("dead", configs: [new("errors.deadletterqueue.group.enable", "true")]);
        Assert.True(Add("a", "s?url=https://api.example.com&dead.letters=dead").IsOk);
        _cluster.Delete("dead");
        Assert.True(Add("a", "other?format=jsonl").IsOk);
    }

    [Theory]
    [InlineData("s?format=jsonl&value.subjects=a-value", "to be parquet")]
    [InlineData("s?format=parquet&value.subjects=a-value,", "list of subject names")]
    [InlineData("s?format=parquet&value.subjects=*", "list of subject names")]
    [InlineData("s?format=parquet&value.subjects=a-value", "metadata.version 9")]
    public void Typed_columns_require_Parquet_named_subjects_and_upgraded_brokers(string sink, string problem)
    {
        var cluster = new Clusters { Policy = Allowing, Versions = new(MetadataVersion.V8, MetadataVersion.V8) };
        cluster.Register(0);
        cluster.Create("a");
        Assert.Contains(problem, Change(cluster, SinkOperation.Create, "a", sink).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_number_of_sinks_is_limited()
    {
        for (var i = 0; i < SinkRules.MaxInCluster; i++)
        {
            if (i % SinkRules.MaxPerTopic == 0) _cluster.Create($"t{i / SinkRules.MaxPerTopic}");
            Assert.True(Add($"t{i / SinkRules.MaxPerTopic}", $"s{i}?format=jsonl").IsOk);
        }
        Assert.StartsWith("A topic can have at most", Add("t0", "s?format=jsonl").Message, StringComparison.Ordinal);
        Assert.StartsWith("A cluster can have at most", Add("a", "s?format=jsonl").Message, StringComparison.Ordinal);
    }

    private static ApiResult Change(Clusters cluster, SinkOperation operation, string topic, string text)
    {
        var sink = SinkTexts.ImageOf(text);
        var command = new ControllerCommand.ChangeSink(operation, sink.Name, topic, new((UInt128)cluster.Image.Version), sink.Options);
        return Assert.IsType<ControllerCommand.ChangeSink.Answer>(cluster.Do(command)).Result;
    }

    private ApiResult Add(string topic, string sink) => Change(_cluster, SinkOperation.Create, topic, sink);
}
