using ActorBroker.Client.Producing;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Forwarding;

/// <summary>The configs of the local store, which hocon/client.conf explains.</summary>
/// <param name="Settings">The settings from which the properties are read.</param>
internal sealed record LocalStoreOptions(ClientSettings Settings)
{
    private const int MinStoreBytes = 1 << 20;

    /// <summary>Creates options with the default of every other config.</summary>
    public LocalStoreOptions(string directory) : this(new ClientSettings { ["store.dir"] = directory })
    {
    }

    public string Directory { get; init; } = Settings.Text("store.dir");
    public long MaxBytes { get; init; } = Settings.Long("store.max.bytes", min: MinStoreBytes);
    public bool Flush { get; init; } = Settings.Flag("store.flush");
    public string? DeadLetterTopic { get; init; } = Settings["store.dead.letter.topic"] is { } topic
        && TopicNames.Problem(topic) is { } problem
        ? throw Settings.Problem("store.dead.letter.topic", problem)
        : Settings["store.dead.letter.topic"];
    public TimeSpan MaxBlock { get; init; } = Settings.Milliseconds("max.block.ms");
    public CompressionCodec Codec { get; init; } = new ProducerOptions(Settings).Codec;
    public IReadOnlyList<IProducerInterceptor> Interceptors { get; init; } = [.. Settings.Interceptors];
    public ILogFileSystem Files { get; init; } = PhysicalFileSystem.Instance;
}
