using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary>The flags of the commands that show records, which control decoding with schemas.</summary>
internal sealed class DecodeFlags(CommandIo io, ClusterVerb command)
{
    private readonly Flag<bool> _raw = command.Switch("--raw", "Don't decode records with their schemas");
    private readonly RegistryFlag _registry = new(io, command);

    /// <param name="isDefault">Whether to decode if no flag asks for it.</param>
    /// <param name="isRequested">True if a flag of the command itself asks for decoding.</param>
    /// <returns>Null if records are not to be decoded.</returns>
    /// <exception cref="UsageException">The flags contradict each other.</exception>
    public Decoding? Open(KafkaClient client, bool isDefault = true, bool isRequested = false)
    {
        var isWanted = isRequested || _registry.IsGiven;
        if (_raw.Value && isWanted) throw new UsageException($"{_raw.Name} can't be combined with a flag for decoding");
        return _raw.Value || !(isWanted || isDefault) ? null : new(io, _registry.Connect(client), isWanted);
    }
}

/// <summary>The decoder of one command. Not thread-safe.</summary>
internal sealed class Decoding(CommandIo io, RegistryClient registry, bool expectsRegistry) : IDisposable
{
    private const int MaxWarnings = 20;

    private readonly HashSet<string> _warnings = [];

    public SchemaDecoder Decoder { get; } = new(registry, io.Time) { ExpectsRegistry = expectsRegistry };

    /// <summary>Fetches the schemas of a record, and warns once about each problem.</summary>
    public async ValueTask LoadAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        if (await Decoder.LoadAsync(record, cancellation) is { } problem && _warnings.Count < MaxWarnings && _warnings.Add(problem))
            io.Warn(problem);
    }

    public void Dispose() => registry.Dispose();
}
