using ActorBroker.Journal.Files;
using Akka.Dispatch;

namespace ActorBroker.Replicas;

/// <summary>Measures a disk that has no other work, by writing and flushing one block. A probe has its own thread, because all others may
/// be waiting for the disk.</summary>
internal sealed class DiskProbe(MessageDispatcher dispatcher, TimeProvider time)
{
    public const string FileName = ".probe";

    private static readonly byte[] _block = new byte[512];

    private int _isRunning;

    public DiskCalls Calls { get; } = new(time, maxConcurrent: 1);

    /// <summary>Starts a probe, unless one is running.</summary>
    public void Start(ILogFileSystem files, string directory)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0) dispatcher.Schedule(() => Run(files, directory));
    }

    private void Run(ILogFileSystem files, string directory)
    {
        var call = Calls.Begin();
        try
        {
            using var file = files.Open(Path.Combine(directory, FileName), LogFileMode.OpenOrCreate);
            file.Write(_block, 0);
            file.Flush();
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            // A prompt error is not a stall. Replicas and checkpoints detect full and failed disks.
        }
        finally
        {
            Calls.End(call);
            Volatile.Write(ref _isRunning, 0);
        }
    }
}
