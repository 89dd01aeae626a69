using ActorBroker.Client;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Mirroring;
using ActorBroker.Tests.Broker.Server.Mirrors;

namespace ActorBroker.Tests.Broker.Backups;

/// <summary>Two single brokers that share a directory. The source has the topic t, and the backup "b" once a test has started it.</summary>
public abstract class BackupTest : IAsyncLifetime
{
    // xUnit calls InitializeAsync, which sets the brokers, before each test.
    internal MirrorBroker Source { get; private set; } = null!;

    internal MirrorBroker Target { get; private set; } = null!;

    internal TempFolder Root { get; } = new();

    internal Site AtSource => new(Source.Address);

    internal Site AtTarget => new(Target.Address);

    protected string RootUrl => new Uri(Root.Path).AbsoluteUri;

    protected string Url => $"{RootUrl}/prod";

    protected virtual (string, string)[] SourceConfigs => [];

    protected virtual (string, string)[] TargetConfigs => [];

    public async Task InitializeAsync()
    {
        (string, string)[] common =
        [
            ("backup.allowed.urls", RootUrl), ("group.share.auto.offset.reset", "earliest"), ("log.retention.check.interval.ms", "50"),
            ("authorizer.class.name", "acls"), ("super.users", "User:ANONYMOUS"),
        ];
        Source = await MirrorBroker.StartAsync(
            [.. common, .. SourceConfigs, ("log.cleaner.backoff.ms", "50"), ("share.coordinator.state.topic.num.partitions", "1")]);
        Target = await MirrorBroker.StartAsync(
            [.. common, .. TargetConfigs, ("offsets.topic.num.partitions", "3"), ("share.coordinator.state.topic.num.partitions", "2")]);
        await Source.Client.CreateAsync("t", 1);
    }

    public async Task DisposeAsync()
    {
        await Target.DisposeAsync();
        await Source.DisposeAsync();
        Root.Dispose();
    }

    /// <summary>Starts the backup unless it is running, and waits until it has everything.</summary>
    /// <returns>The time of its latest recovery point.</returns>
    protected async Task<string> BackUpAsync(int retentionMs = 3_600_000)
    {
        await AtSource.RunAsync($"backup create b --to {Url} --interval-ms 100 --retention-ms {retentionMs}");
        await using var client = await ActorBrokerClient.ConnectAsync(Source.Address);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var backup = await client.Admin.WaitForBackupAsync("b", cancellation: timeout.Token);
        return $"{backup.Progress!.LastPoint:yyyy-MM-ddTHH:mm:ss.fffZ}";
    }

    protected Task<string> StopBackupAsync() => AtSource.RunAsync("backup delete b");

    protected Task<string> RestoreAsync(string options = "") =>
        AtTarget.RunAsync($"backup restore {Url} {options}".TrimEnd()).WaitAsync(TimeSpan.FromMinutes(2));

    /// <summary>Waits until <c>backup status</c> fails with this text.</summary>
    protected Task UntilStatusAsync(string text) => UntilAsync(
        async () => await AtSource.TryAsync("backup status b") is (1, var io) && io.Out.Contains(text, StringComparison.Ordinal), text);

    /// <summary>Returns the paths of the segments of a topic's first partition, in order.</summary>
    protected string[] SegmentsOf(string topic) => SegmentsOf(Source.Image.Topic(topic)!.Id.Value);

    protected string[] SegmentsOf(UInt128 topic) =>
        [.. Directory.GetFiles(Path.Combine(Root.Path, "prod", "logs", $"{topic:x32}-0"), "*.log").Order(StringComparer.Ordinal)];
}
