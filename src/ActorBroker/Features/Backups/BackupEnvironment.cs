using ActorBroker.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Threads;
using ActorBroker.Transactions;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Backups;

/// <summary>What all backups of a broker share.</summary>
internal sealed record BackupEnvironment(BrokerParts Parts, IController Controller, CommitHolds Commits, BackupStores Stores, ILogger Log)
{
    /// <summary>Finds the <see cref="BackupWorker"/> of any broker. The module sets it when it starts.</summary>
    public Func<BrokerId, ICanTell?> WorkerAt { get; set; } = _ => null;

    /// <summary>Only one backup at a time can hold the commits.</summary>
    public Turns Cuts { get; } = new(1, Parts.Environment.Pool);

    public BackupStatus Status { get; } = new(Parts.Metadata, Parts.Environment.Time);

    public MetadataImage Image => Parts.Metadata.Current;

    /// <summary>The clock for intervals and timeouts, which no test stops.</summary>
    public TimeProvider Time => Parts.Environment.ClientTime;

    /// <inheritdoc cref="BackupStatus.NowMs"/>
    public long NowMs => Status.NowMs;

    /// <exception cref="IOException">The broker is unknown, or did not respond in time.</exception>
    public async Task<T> AskAsync<T>(BrokerId broker, IBackupMessage request, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            var worker = WorkerAt(broker) ?? throw new IOException($"Broker {broker} is not connected.");
            return await worker.Ask<T>(request, timeout, cancellation).ConfigureAwait(false);
        }
        catch (AskTimeoutException e)
        {
            throw new IOException($"Broker {broker} did not respond in time.", e);
        }
    }
}
