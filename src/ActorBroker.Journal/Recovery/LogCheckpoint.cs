using ActorBroker.Protocol;

namespace ActorBroker.Journal.Recovery;

/// <summary>What a data directory's superblock records of one log. It is kept outside the log's folder, so that it shows what the folder
/// has lost. The default value claims nothing.</summary>
/// <param name="Truncations">How often the log had been truncated. A higher number in its manifest voids the checkpoint, so a truncation
/// need not write the superblock.</param>
/// <param name="Flushed">All records below this offset were flushed.</param>
/// <param name="RemovedBelow">The log may lack tombstones and markers below this offset.</param>
internal readonly record struct LogCheckpoint(int Truncations, Offset Flushed, Offset HighWatermark, Offset LogStart, Offset RemovedBelow);
