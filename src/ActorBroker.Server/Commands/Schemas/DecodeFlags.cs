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
internal sealed class Decoding : IDisposable
{
    private const int MaxWarnings = 20;

    private readonly RegistryClient _registry;

    /// <summary>The problems and the schema IDs that have had their warning.</summary>
    private readonly HashSet<string> _reported = [];

    public Decoding(CommandIo io, RegistryClient registry, bool expectsRegistry)
    {
        _registry = registry;
        Warn = io.Warn;
        Decoder = new(registry, io.Time)
        {
            ExpectsRegistry = expectsRegistry,
            OnUndecoded = field => WarnOnce(field.Schema, $"Some records with schema {field.Schema} were not decoded. {field.Reason}"),
        };
    }

    public SchemaDecoder Decoder { get; }

    /// <summary>Receives the warnings. By default, they are printed immediately.</summary>
    public Action<string> Warn { get; set; }

    /// <summary>Fetches the schemas of a record, and warns once about each problem.</summary>
    public async ValueTask LoadAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        if (await Decoder.LoadAsync(record, cancellation) is { } problem) WarnOnce(problem, problem);
    }

    public void Dispose() => _registry.Dispose();

    private void WarnOnce(string key, string warning)
    {
        if (_reported.Count < MaxWarnings && _reported.Add(key)) Warn(warning);
    }
}
