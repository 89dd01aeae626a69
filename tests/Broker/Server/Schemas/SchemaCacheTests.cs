using System.Text;
using ActorBroker.Schemas;
using ActorBroker.Server.Schemas;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.Server.Schemas;

public sealed class SchemaCacheTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly CountingRegistry _registry = new();
    private readonly RegistryClient _client;
    private readonly SchemaCache _cache;

    public SchemaCacheTests()
    {
        _client = new(_registry);
        _cache = new(_client, _time);
    }

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Binary_keys_above_the_highest_id_are_not_looked_up_but_new_schemas_are()
    {
        for (var id = 100_000; id < 101_000; id++) Assert.False(await DecodesAsync(SchemaId.Prefix(id, [2])));
        Assert.Equal(2, _registry.Requests);

        _registry.MaxId = 2;
        Assert.True(await DecodesAsync(SchemaId.Prefix(2, [2])));
        _registry.MaxId = 500_000;
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(await DecodesAsync(SchemaId.Prefix(500_000, [2])));
    }

    [Fact]
    public async Task Misses_neither_hide_nor_evict_a_schema()
    {
        _registry.MaxId = 1 << 24;
        var value = SchemaId.Prefix(_registry.MaxId, [2]);
        await MissAsync(100);
        Assert.True(await DecodesAsync(value));
        await MissAsync(2_100);
        Assert.NotNull(_cache.Decode(value, default));

        async Task MissAsync(int count)
        {
            for (var id = 1; id <= count; id++) Assert.False(await DecodesAsync(SchemaId.Prefix(id, [0, 0, 0])));
        }
    }

    private async Task<bool> DecodesAsync(byte[] field)
    {
        string? problem = null;
        if (_cache.NeedsLoad(field, default, ref problem)) problem = await _cache.LoadAsync(field, header: null, CancellationToken.None);
        Assert.Null(problem);
        return _cache.Decode(field, default) is not null;
    }

    /// <summary>Has one schema, whose ID is <see cref="MaxId"/>.</summary>
    private sealed class CountingRegistry : IRegistryTransport
    {
        public int MaxId { get; set; } = 1;

        public int Requests { get; private set; }

        public Task<(int Status, byte[] Body)> SendAsync(string method, string target, byte[] body, CancellationToken cancellation)
        {
            Requests++;
            var exists = target == "/actorbroker/max-id" || target == $"/schemas/ids/{MaxId}";
            return Task.FromResult((exists ? 200 : 404, Encoding.UTF8.GetBytes($$"""{"schema":"\"int\"","maxId":{{MaxId}}}""")));
        }
    }
}
