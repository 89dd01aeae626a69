namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Concrete damage to the files of one broker.</summary>
/// <param name="Paths">The files that it changes, creates or removes.</param>
internal sealed record DiskEdit(string Description, EditEffect Effect, IReadOnlyList<string> Paths, Action<FaultyFileSystem> Apply)
{
    /// <summary>The bytes of a misdirected write. No broker can know where to look for the batches in them.</summary>
    public byte[] Misplaced { get; init; } = [];

    public static DiskEdit Wipe(FaultyFileSystem disk, string folder) =>
        new($"{folder} is wiped", EditEffect.Wipes, [folder, .. disk.FilesUnder(folder)], files => files.Replace(folder));
}

internal enum EditEffect
{
    /// <summary>Single files are changed or lost.</summary>
    Corrupts,

    /// <summary>A folder is gone. It is the first of the paths.</summary>
    Wipes,

    /// <summary>A folder looks exactly as it did earlier. It is the first of the paths.</summary>
    RollsBack,
}
