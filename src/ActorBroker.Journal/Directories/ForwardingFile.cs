using System.Text;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Directories;

/// <summary>The file <c>forwarding</c> in the folder of a local store's log, which says how far its records are forwarded. It is one
/// envelope that is overwritten in place. One caller at a time.</summary>
internal sealed class ForwardingFile(ILogFileSystem files, string folder, TopicPartition partition) : IDisposable
{
    public const string Name = "forwarding";

    private readonly string _path = Path.Combine(folder, Name);
    private readonly uint _salt = Crc32C.Compute(Encoding.UTF8.GetBytes(partition.ToString()));

    /// <summary>Null until the first write, because a log without records has no folder.</summary>
    private ILogFile? _file;

    /// <returns>Null if the file is missing or corrupt.</returns>
    public byte[]? Read() => Envelope.Read(files, _path, EnvelopeKind.ForwardingProgress, _salt);

    /// <param name="flushes">Without a flush, the content survives a crash of the application, but not a power cut.</param>
    public void Write(byte[] content, bool flushes)
    {
        _file ??= files.Open(_path, LogFileMode.OpenOrCreate);
        _file.Write(Envelope.Wrap(EnvelopeKind.ForwardingProgress, _salt, wire => wire.Raw(content)), 0);
        if (flushes) _file.Flush();
    }

    public void Dispose() => _file?.Dispose();
}
