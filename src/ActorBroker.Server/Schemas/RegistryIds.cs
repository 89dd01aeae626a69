namespace ActorBroker.Server.Schemas;

/// <summary>Reads and raises the highest ID that a registry has assigned. Thread-safe.</summary>
internal sealed class RegistryIds(RegistryClient registry)
{
    /// <summary>Only ActorBroker's registry has this endpoint.</summary>
    private const string MaxIdPath = "/actorbroker/max-id";

    /// <summary>Other registries report their highest ID only together with a schema. This is the ID of one, or 0.</summary>
    private int _knownId;

    /// <returns>Null if the registry doesn't report it to this user.</returns>
    public async Task<int?> HighestAsync(CancellationToken cancellation)
    {
        var knownId = _knownId;
        if (knownId == 0)
        {
            if (await ReservedAsync(cancellation) is { } reserved) return reserved;
            if (await TryGetAsync<StoredSchema[]>("/schemas?deleted=true&limit=1", cancellation) is not [{ Id: { } id }, ..]) return null;
            knownId = id;
        }
        var found = await TryGetAsync<Highest>($"/schemas/ids/{knownId}?fetchMaxId=true", cancellation);
        _knownId = found is null ? 0 : knownId;
        return found?.MaxId;
    }

    /// <returns>The highest ID that is used or reserved, or null if the registry can't reserve IDs.</returns>
    public async Task<int?> ReservedAsync(CancellationToken cancellation) => (await TryGetAsync<Highest>(MaxIdPath, cancellation))?.MaxId;

    /// <summary>The registry must be in IMPORT mode.</summary>
    public Task ReserveAsync(int maxId, CancellationToken cancellation) =>
        registry.SendAsync<Highest>("PUT", MaxIdPath, new Highest(maxId), cancellation);

    private async Task<T?> TryGetAsync<T>(string target, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await registry.GetAsync<T>(target, cancellation);
        }
        catch (RegistryErrorException e) when (e.Status is 400 or 403 or 404 or 405 or 422)
        {
            return null; // Registries and their proxies reject an unknown endpoint in different ways.
        }
    }

    private sealed record Highest(int? MaxId = null);
}
