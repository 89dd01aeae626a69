using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controller.Quorum;

/// <summary>Stores the voters of each image, so that a broker without the journal finds its cluster after a restart, even if all voters of
/// its configuration were removed. The configuration is the fallback, so the broker continues if the file can't be read or
/// written.</summary>
internal sealed class VotersFile : ReceiveActor
{
    public const string FileName = "voters";

    /// <param name="folder">The folder of the file, or null if the voters are not stored.</param>
    public static Props Props(KnownVoters known, ILogFileSystem files, string? folder, ILogger log) =>
        Akka.Actor.Props.Create(() => new VotersFile(known, files, folder, log)).WithDispatcher(QuorumVoterActor.Dispatcher);

    public VotersFile(KnownVoters known, ILogFileSystem files, string? folder, ILogger log) => Receive<MetadataImage>(image =>
    {
        if (image.Voters.Voters.IsEmpty || image.Voters.At == known.Recorded.At) return;
        known.Recorded = image.Voters;
        if (folder is null) return;
        try
        {
            files.CreateDirectory(folder);
            var batch = VoterStore.Batch(image.Voters.Write, timestampMs: 0);
            WholeFile.Write(files, Path.Combine(folder, FileName), batch, durable: true);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            Log.VotersFileFailed(log, folder, e.Message);
        }
    });

    /// <summary>The voters that an earlier process has stored.</summary>
    public static RecordedVoters Read(ILogFileSystem files, string folder, ILogger log)
    {
        var path = Path.Combine(folder, FileName);
        try
        {
            if (!files.FileExists(path)) return RecordedVoters.None;
            var bytes = VoterStore.Content(WholeFile.Read(files, path)) ?? throw new WireException($"{path} is corrupt.");
            var wire = new WireReader(bytes.AsSpan());
            return RecordedVoters.Read(ref wire);
        }
        catch (Exception e) when (e is WireException || LogStorageException.IsStorageError(e))
        {
            Log.VotersFileFailed(log, folder, e.Message);
            return RecordedVoters.None;
        }
    }
}
