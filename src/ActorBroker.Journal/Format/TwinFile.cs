using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Journal.Format;

/// <summary>A small state that is stored twice, in <c>NAME.1</c> and <c>NAME.2</c>. One caller at a time.</summary>
/// <remarks>The copies are overwritten in place, one after the other, so a crash tears at most one, and a state that does not grow needs
/// no free space. Each begins with a revision, and the intact copy with the higher one counts.</remarks>
internal sealed class TwinFile(ILogFileSystem files, string folder, string name, EnvelopeKind kind, uint salt)
{
    public const int RevisionBytes = sizeof(long);

    /// <summary>The files grow in steps of this size, so that most edits fit into the space that they have.</summary>
    private const int StepBytes = 512;

    private readonly string[] _paths = [Path.Combine(folder, name + ".1"), Path.Combine(folder, name + ".2")];

    /// <summary>For each copy, the revision that it is known to hold, or 0 if it is missing, corrupt or torn.</summary>
    private readonly long[] _revisions = new long[2];

    /// <summary>The highest revision that a copy may hold, even after a failed write.</summary>
    private long _highest;

    /// <summary>True if both copies hold the newest state.</summary>
    public bool IsWhole => _revisions[0] > 0 && _revisions[0] == _highest && _revisions[1] == _highest;

    /// <summary>True if neither copy is known to be intact.</summary>
    public bool IsAbsent => _revisions is [0, 0];

    public static bool IsCopyOf(string name, string file) => file == name + ".1" || file == name + ".2";

    /// <summary>Reads both copies. A caller that knows the state can use this to verify them: see <see cref="IsWhole"/>.</summary>
    /// <returns>The newest intact state, or null if there is none.</returns>
    public byte[]? Read()
    {
        byte[]? newest = null;
        for (var i = 0; i < _paths.Length; i++)
        {
            var content = Envelope.Read(files, _paths[i], kind, salt);
            _revisions[i] = content is null ? 0 : new WireReader(content.AsSpan()).Int64();
            if (content is not null && (newest is null || _revisions[i] > _revisions[0])) newest = content[RevisionBytes..];
            _highest = Math.Max(_highest, _revisions[i]);
        }
        return newest;
    }

    /// <summary>Returns when both copies survive a power cut.</summary>
    /// <exception cref="IOException">The next <see cref="Read"/> returns the old or the new state.</exception>
    public void Write(Action<WireWriter> write)
    {
        var revision = ++_highest;
        var bytes = Envelope.Wrap(kind, salt, wire =>
        {
            wire.Int64(revision);
            write(wire);
        });
        Array.Resize(ref bytes, (bytes.Length + StepBytes - 1) / StepBytes * StepBytes);
        var mayBeNew = _revisions.Contains(0);
        var older = _revisions[1] < _revisions[0] ? 1 : 0;
        foreach (var copy in (ReadOnlySpan<int>)[older, 1 - older])
        {
            _revisions[copy] = 0;
            using var file = files.Open(_paths[copy], LogFileMode.OpenOrCreate);
            file.Write(bytes, 0);
            file.Flush();
            // The other copy must stay intact until the name of this one is durable too.
            if (mayBeNew && (copy != older || !IsAbsent)) files.FlushDirectory(folder);
            _revisions[copy] = revision;
        }
    }
}
