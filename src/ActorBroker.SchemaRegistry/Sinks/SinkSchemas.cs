using ActorBroker.Protocol.Records;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Storage;
using ActorBroker.Sinks;

namespace ActorBroker.SchemaRegistry.Sinks;

/// <inheritdoc/>
internal sealed class SinkSchemas(RegistryStore store, SchemaCache cache, Func<bool> isMirrored) : ISinkSchemas
{
    public bool IsMirrored => isMirrored();

    public IValueDecoder DecoderFor(IReadOnlyList<RecordCopy> records, IReadOnlyList<string> subjects) =>
        new ValueDecoder(store.Current ?? RegistryState.Empty, cache, records, subjects);

    public async Task<string?> RefreshAsync(CancellationToken cancellation) =>
        (await store.RefreshAsync().WaitAsync(cancellation).ConfigureAwait(false)).Failure?.Message;
}
