using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Controller.Quorum;

/// <summary>The voter's state or its snapshot: a <see cref="TwinFile"/> that the voter can still vouch for after a crash or a failed
/// flush. One caller at a time.</summary>
internal sealed class VoterFile
{
    public const string StateName = "quorum-state";
    public const string SnapshotName = "quorum-snapshot";

    private readonly ILogFileSystem _files;
    private readonly string _folder;
    private readonly TwinFile _twin;
    private readonly string[] _copies;

    /// <summary>True if the last write has failed. The copies may then look intact, but only in the cache.</summary>
    private bool _isUnsaved;

    private VoterFile(ILogFileSystem files, string folder, string name, EnvelopeKind kind)
    {
        _files = files;
        _folder = folder;
        _twin = new TwinFile(files, folder, name, kind, salt: 0); // The folder may be renamed, and the kind tells the two files apart.
        _copies = [Path.Combine(folder, name + ".1"), Path.Combine(folder, name + ".2")];
        Name = name;
    }

    public string Name { get; }

    public bool Exists => _copies.Any(_files.FileExists);

    /// <summary>False if the first write has not got past the first copy, so that a crash may have torn that copy.</summary>
    public bool WasWritten => _files.FileExists(_copies[1]);

    /// <summary>True if the last <see cref="Read"/> has found the same content in both copies.</summary>
    public bool IsWhole => _twin.IsWhole;

    public static VoterFile State(ILogFileSystem files, string folder) => new(files, folder, StateName, EnvelopeKind.VoterState);

    public static VoterFile Snapshot(ILogFileSystem files, string folder) => new(files, folder, SnapshotName, EnvelopeKind.VoterSnapshot);

    /// <inheritdoc cref="TwinFile.Read"/>
    public byte[]? Read() => _twin.Read();

    /// <inheritdoc cref="TwinFile.Write"/>
    public void Write(Action<WireWriter> write)
    {
        var hasFailed = _isUnsaved;
        _isUnsaved = true;
        _twin.Write(write);
        if (hasFailed) MakeDurable(hasFailedFlush: true);
        _isUnsaved = false;
    }

    /// <summary>Returns whether both copies are intact and durable.</summary>
    public bool Verify() => !_isUnsaved && Read() is not null && IsWhole;

    /// <summary>A crash or a failed flush may have left a copy or its name only in the cache. Replacing it changes the file and the
    /// directory again, so that the flush has an effect.</summary>
    /// <param name="hasFailedFlush">False after a mere crash. Then a flush is enough, so that the journal opens on a full disk.</param>
    public void MakeDurable(bool hasFailedFlush)
    {
        foreach (var path in _copies.Where(_files.FileExists))
        {
            try
            {
                WholeFile.Write(_files, path, WholeFile.ReadUnlessCorrupt(_files, path), durable: true);
            }
            catch (IOException e) when (LogStorageException.IsFull(e) && !hasFailedFlush)
            {
                using (var file = _files.Open(path, LogFileMode.OpenExisting)) file.Flush();
                _files.FlushDirectory(_folder);
            }
        }
    }

    /// <summary>Deletes both copies. The caller flushes the folder.</summary>
    public void Delete()
    {
        foreach (var path in _copies.Where(_files.FileExists)) _files.DeleteFile(path);
    }

    /// <summary>Records that the content is lost, which differs from never having been written.</summary>
    public void WriteAsCorrupt() => WholeFile.Write(_files, _copies[1], [], durable: true);
}
