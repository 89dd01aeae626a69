using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>The CRC check of the clients. A broker sends segments without reading them, so a response can contain a corrupt batch. A
/// client takes the batches before it, and fetches the rest again.</summary>
internal sealed class BatchVerifier
{
    private readonly List<byte[]> _undetectable = [];

    /// <summary>False as long as no disk was damaged. Until then a corrupt batch is a violation.</summary>
    public bool ExpectsCorruption { get; set; }

    /// <summary>Rejects a batch whose header was corrupted in a running broker. The CRC does not cover those fields, so until the broker
    /// finds the damage, Kafka's protocol has no defense against it.</summary>
    public void Reject(byte[] batch) => _undetectable.Add(batch);

    /// <summary>The leading batches that are intact.</summary>
    /// <exception cref="InvalidDataException">A batch is corrupt although no disk was damaged.</exception>
    public ReadOnlySpan<byte> IntactPrefixOf(ReadOnlySpan<byte> batches)
    {
        var length = 0;
        foreach (var batch in new RecordBatches(batches))
        {
            if (!IsIntact(batch.Bytes))
            {
                if (ExpectsCorruption) break;
                throw new InvalidDataException($"The batch at offset {batch.Header.BaseOffset} of a response is corrupt.");
            }
            length += batch.Bytes.Length;
        }
        return batches[..length];
    }

    private bool IsIntact(ReadOnlySpan<byte> batch)
    {
        foreach (var rejected in _undetectable)
            if (batch.SequenceEqual(rejected)) return false;
        return RecordBatchHeader.IsWholeBatch(batch);
    }
}
