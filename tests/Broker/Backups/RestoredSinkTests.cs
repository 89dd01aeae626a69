using ActorBroker.Tests.Broker.Mirroring;

namespace ActorBroker.Tests.Broker.Backups;

[Trait("Category", "Slow")]
public sealed class RestoredSinkTests : BackupTest
{
    protected override (string, string)[] SourceConfigs =>
        [("sinks.files.dir", FolderOf("source")), ("sinks.http.allowed.origins", "http://127.0.0.1:1")];

    protected override (string, string)[] TargetConfigs => [("sinks.files.dir", FolderOf("target"))];

    [Fact]
    public async Task A_sink_continues_after_the_records_that_it_had_delivered()
    {
        await AtSource.RunAsync("sinks create lake --topic t --format jsonl --linger-ms 0");
        await Source.Client.ProduceAsync("t", 0, "delivered");
        await Messaging.UntilStoredAsync(Source, "t", finished: 1);
        await BackUpAsync();

        await RestoreAsync();
        await Target.Client.ProduceAsync("t", 0, "new");

        await UntilAsync(() => DeliveredTo("target").Length > 0);
        Assert.Contains("new", Assert.Single(DeliveredTo("target")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sink_whose_target_is_not_allowed_is_skipped_with_a_warning()
    {
        await AtSource.RunAsync("sinks create hook --topic t --url http://127.0.0.1:1");
        await BackUpAsync();

        var (exit, io) = await AtTarget.TryAsync($"backup restore {Url}");

        Assert.Equal(0, exit);
        Assert.Contains("Skipping sink 'hook'", $"{io.Error}", StringComparison.Ordinal);
        Assert.Null(Target.Image.Sink("hook"));
    }

    private string FolderOf(string cluster) => Directory.CreateDirectory(Path.Combine(Root.Path, cluster)).FullName;

    private string[] DeliveredTo(string cluster) =>
        [.. Directory.GetFiles(FolderOf(cluster), "*.jsonl", SearchOption.AllDirectories).SelectMany(File.ReadAllLines)];
}
