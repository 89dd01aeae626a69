using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Upgrades;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Hosting;

/// <summary>The controller's journal of a stopped voter, for <see cref="JournalRecovery"/>. It holds the journal's lock, so the voter can't
/// start meanwhile.</summary>
internal sealed class OfflineJournal : IDisposable
{
    private readonly VoterStore _store;

    private OfflineJournal(VoterStore store, BrokerId broker, QuorumVoter voter, JournalRecovery recovery)
    {
        _store = store;
        Broker = broker;
        Voter = voter;
        Recovery = recovery;
    }

    /// <summary>The owner of the disk.</summary>
    public BrokerId Broker { get; }

    public QuorumVoter Voter { get; }

    public JournalRecovery Recovery { get; }

    /// <param name="directories">The broker's <c>log.dirs</c>.</param>
    /// <param name="intact">See <see cref="JournalRecovery"/>.</param>
    /// <exception cref="LogStorageException">The journal is in use, or can't be read.</exception>
    /// <exception cref="InvalidDataException">The directories have no journal, or none that can be recovered.</exception>
    public static OfflineJournal Open(
        ILogFileSystem files, IReadOnlyList<string> directories, IEnumerable<BrokerId> intact, TimeProvider time)
    {
        var none = $"No controller journal found in {string.Join(", ", directories)}. Specify the data directories of a voter.";
        var directory = directories.FirstOrDefault(d => files.DirectoryExists(JournalIn(files, d)))
            ?? throw new InvalidDataException(none);
        var broker = DirectoryOwnership.IdentityOf(files, directory)?.Broker ?? throw new InvalidDataException(none);
        var folder = JournalIn(files, directory);
        var store = VoterStore.Open(
            files.MakePrivate(folder), folder, () => time.GetUtcNow().ToUnixTimeMilliseconds(), NullLogger.Instance);
        OfflineJournal? opened = null;
        try
        {
            var stored = store.Load() ?? throw new InvalidDataException(none);
            // A voter that has lost its state needs a disk id, and no other recovery has the same time and broker.
            var newDisk = new UInt128((ulong)time.GetUtcNow().UtcTicks, (ulong)broker.Value);
            var voter = new QuorumVoter(broker, stored, () => newDisk, QuorumLimits.Default);
            if (voter.Voters is null) throw new InvalidDataException(none);
            return opened = new OfflineJournal(store, broker, voter, new JournalRecovery(broker, voter, intact, JournalUpgrade.Apply));
        }
        catch (WireException e)
        {
            throw new InvalidDataException($"Failed to read the controller journal in {directory}: {e.Message}", e);
        }
        finally
        {
            if (opened is null) store.Abandon();
        }
    }

    /// <summary>Replaces the journal with the recovered journal.</summary>
    /// <param name="random">See <see cref="JournalId.After"/>.</param>
    public void Recover(uint random)
    {
        foreach (var effect in Recovery.Effects(random)) _store.Run(effect);
    }

    public void Dispose() => _store.Abandon();

    private static string JournalIn(ILogFileSystem files, string directory) =>
        ControllerStorage.FindJournal(files, Path.Combine(directory, DirectoryOwnership.MetadataFolder));
}
