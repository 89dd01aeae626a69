using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Migration;

/// <summary>The empty files that say how far the conversion of a data directory has come.</summary>
/// <remarks>
/// A conversion first adds the files of the other format, then commits, and then deletes the files that it has replaced:
/// <list type="table">
/// <item><term><c>.converting</c>, no superblock</term><description>An upgrade has not committed. The old files count.</description></item>
/// <item><term><c>.converting</c> and a superblock</term><description>An upgrade has committed, or a downgrade has not. The new files
/// count.</description></item>
/// <item><term><c>.downgrading</c></term><description>A downgrade has committed. The old files count.</description></item>
/// </list>
/// In all these states <c>meta.properties</c> has version 2, so an earlier release rejects the directory.
/// </remarks>
internal sealed class ConversionMarks(ILogFileSystem files, string directory)
{
    private readonly string _converting = Path.Combine(directory, ".converting");
    private readonly string _downgrading = Path.Combine(directory, ".downgrading");

    public bool IsConverting => files.FileExists(_converting);

    public bool IsDowngrading => files.FileExists(_downgrading);

    public void Begin()
    {
        files.DeleteFile(_downgrading); // A downgrade that was interrupted after its last step has left it.
        files.Open(_converting, LogFileMode.OpenOrCreate).Dispose();
        files.FlushDirectory(directory);
    }

    public void CommitDowngrade()
    {
        files.FlushDirectory(directory);
        if (IsConverting) files.Rename(_converting, _downgrading);
        files.FlushDirectory(directory);
    }

    public void End()
    {
        files.FlushDirectory(directory);
        files.DeleteFile(_converting);
        files.DeleteFile(_downgrading);
        files.FlushDirectory(directory);
    }
}
