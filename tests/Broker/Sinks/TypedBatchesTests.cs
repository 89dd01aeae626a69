using System.Text.Json;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol.Records;
using ActorBroker.Sinks;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Sinks;

public sealed class TypedBatchesTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("typed-batches");
    private readonly LaggingRegistry _registry = new();
    private readonly TypedBatches _batches;

    public TypedBatchesTests() => _batches = new(new("s", null, Sink.Parquet), _registry, _system.Dispatchers.DefaultGlobalDispatcher);

    public void Dispose() => _system.Dispose();

    [Fact]
    public async Task A_batch_with_an_unknown_schema_waits_until_the_registry_has_been_read()
    {
        _registry.Outage = "no leader";
        Assert.Equal("the schema registry is unavailable: no leader", (await Assert.ThrowsAsync<IOException>(NextAsync)).Message);
        _registry.Outage = null;
        Assert.False((await NextAsync()).LacksSchemas);

        _registry.Outage = "no leader";
        Assert.False((await NextAsync()).LacksSchemas);
    }

    [Fact]
    public async Task A_batch_waits_for_a_mirrored_registry_only_for_a_limited_time()
    {
        _registry.IsMirrored = true;
        _registry.HasSchema = false;
        for (var attempt = 0; attempt < 8; attempt++) await Assert.ThrowsAsync<IOException>(NextAsync);
        Assert.True((await NextAsync()).LacksSchemas);
        Assert.True((await NextAsync()).LacksSchemas);

        _registry.UnknownIds = ["9", "10"];
        await Assert.ThrowsAsync<IOException>(NextAsync);
    }

    [Fact]
    public async Task A_batch_does_not_wait_for_a_schema_that_the_mirror_has_copied_to_another_subject()
    {
        _registry.IsMirrored = true;
        _registry.HasSchema = false;
        _registry.UnknownIds = [];
        Assert.True((await NextAsync()).LacksSchemas);
    }

    private Task<IValueDecoder> NextAsync() => _batches.DecoderForAsync([], CancellationToken.None);

    private sealed class LaggingRegistry : ISinkSchemas
    {
        private bool _knowsSchema;

        public bool HasSchema { get; set; } = true;

        public string[] UnknownIds { get; set; } = ["9"];

        public string? Outage { get; set; }

        public bool IsMirrored { get; set; }

        public IValueDecoder DecoderFor(IReadOnlyList<RecordCopy> records, IReadOnlyList<string> subjects) =>
            new Decoder(!_knowsSchema, _knowsSchema ? [] : UnknownIds);

        public Task<string?> RefreshAsync(CancellationToken cancellation)
        {
            if (Outage is null) _knowsSchema = HasSchema;
            return Task.FromResult(Outage);
        }
    }

    private sealed record Decoder(bool LacksSchemas, IEnumerable<string> UnknownIds) : IValueDecoder
    {
        public IEnumerable<ValueField> Fields => [];

        public string? Decode(in RecordView record, Utf8JsonWriter json, out int? schemaId) => throw new NotSupportedException();
    }
}
