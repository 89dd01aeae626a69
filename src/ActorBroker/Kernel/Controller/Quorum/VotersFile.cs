using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using Envelope = ActorBroker.Journal.Format.Envelope;

namespace ActorBroker.Controller.Quorum;

/// <summary>Stores the voters of each image, so that a broker without the journal finds its cluster after a restart, even if all voters of
/// its configuration were removed. The configuration is the fallback, so the broker continues if the file is corrupt or its disk
/// fails.</summary>
internal sealed class VotersFile : ReceiveActor, IWithTimers
{
    public const string FileName = "voters";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private sealed record Retry : INoSerializationVerificationNeeded;

    /// <param name="folder">The folder of the file, or null if the voters are not stored.</param>
    public static Props Props(KnownVoters known, ILogFileSystem files, string? folder, ILogger log) =>
        Akka.Actor.Props.Create(() => new VotersFile(known, files, folder, log)).WithDispatcher(QuorumVoterActor.Dispatcher);

    public VotersFile(KnownVoters known, ILogFileSystem files, string? folder, ILogger log)
    {
        Receive<MetadataImage>(image =>
        {
            if (image.Voters.Voters.IsEmpty || image.Voters.At == known.Recorded.At) return;
            known.Recorded = image.Voters;
            Store(isRetry: false);
        });
        Receive<Retry>(_ => Store(isRetry: true));

        void Store(bool isRetry)
        {
            if (folder is null) return;
            try
            {
                files.CreateDirectory(folder);
                Write(files, folder, known.Recorded);
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e) && !LogStorageException.IsOfDirectory(e))
            {
                if (!isRetry) Log.VotersNotStored(log, folder, e.Message);
                Timers.StartSingleTimer(nameof(Retry), new Retry(), RetryDelay);
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e))
            {
                // A retry could create the folder on a replacement disk, which would hide the loss of the journal.
                Timers.Cancel(nameof(Retry));
                Log.VotersFileFailed(log, folder, e.Message);
            }
        }
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    public static void Write(ILogFileSystem files, string folder, RecordedVoters voters) =>
        WholeFile.Write(files, Path.Combine(folder, FileName), Envelope.Wrap(EnvelopeKind.Voters, salt: 0, voters.Write), durable: true);

    /// <summary>The voters that an earlier process has stored.</summary>
    /// <exception cref="IOException">The file is in use, so a later attempt may succeed.</exception>
    public static RecordedVoters Read(ILogFileSystem files, string folder, ILogger log)
    {
        var path = Path.Combine(folder, FileName);
        try
        {
            if (!files.FileExists(path)) return RecordedVoters.None;
            var bytes = ContentOf(files, path) ?? throw new WireException($"{path} is corrupt.");
            var wire = new WireReader(bytes.AsSpan());
            return RecordedVoters.Read(ref wire);
        }
        catch (Exception e) when (e is WireException || (LogStorageException.IsStorageError(e) && !LogStorageException.IsInUse(e)))
        {
            Log.VotersFileFailed(log, folder, e.Message);
            return RecordedVoters.None;
        }
    }

    /// <summary>A file of an earlier release stays as it is until the voters change.</summary>
    private static byte[]? ContentOf(ILogFileSystem files, string path) =>
        Envelope.Read(files, path, EnvelopeKind.Voters, salt: 0) ?? OldVoterFiles.Read(files, path);
}
