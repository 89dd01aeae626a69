using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

// Describing a backup requires the DescribeConfigs permission on the cluster. All other operations require Alter, and a restore requires
// both. The brokers access the target, so its URL must be allowed by their backup.allowed.urls.
public sealed partial class AdminClient
{
    private BackupAdmin Backups => new(_client);

    /// <summary>Starts a continuous backup of the whole cluster. Also succeeds if the backup exists with the same settings.</summary>
    /// <param name="url"><c>s3://BUCKET/PREFIX</c>, <c>az://CONTAINER/PREFIX</c>, or <c>file:///DIRECTORY</c> on the brokers.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="KafkaException">A setting is invalid, or the target is not allowed, not writable or used by another
    /// cluster.</exception>
    public Task CreateBackupAsync(string backup, string url, BackupOptions? options = null, CancellationToken cancellation = default) =>
        Backups.AlterAsync(BackupOperation.Create, backup, url, options, cancellation);

    /// <summary>Changes the specified settings of a backup.</summary>
    /// <inheritdoc cref="DescribeBackupAsync"/>
    public Task UpdateBackupAsync(string backup, BackupOptions options, CancellationToken cancellation = default) =>
        Backups.AlterAsync(BackupOperation.Update, backup, url: null, options, cancellation);

    /// <summary>Stops a backup. Its recovery points remain in the target, where they no longer expire.</summary>
    /// <returns>False if the backup does not exist.</returns>
    public async Task<bool> DeleteBackupAsync(string backup, CancellationToken cancellation = default)
    {
        var existed = (await Backups.DescribeAsync(backup, cancellation).ConfigureAwait(false)).Count > 0;
        await Backups.AlterAsync(BackupOperation.Delete, backup, url: null, options: null, cancellation).ConfigureAwait(false);
        return existed;
    }

    /// <summary>Returns the backups of this cluster with their progress, ordered by name.</summary>
    public async Task<IReadOnlyList<BackupInfo>> ListBackupsAsync(CancellationToken cancellation = default) =>
        (await Backups.DescribeAsync(name: null, cancellation).ConfigureAwait(false)).ConvertAll(BackupAdmin.InfoOf);

    /// <summary>Returns a backup with its progress.</summary>
    /// <exception cref="KafkaException">The backup does not exist (<see cref="ErrorCode.ResourceNotFound"/>).</exception>
    public async Task<BackupInfo> DescribeBackupAsync(string backup, CancellationToken cancellation = default) => BackupAdmin.InfoOf(
        (await Backups.DescribeAsync(backup, cancellation).ConfigureAwait(false)).SingleOrDefault() ?? throw BackupAdmin.NotFound(backup));

    /// <summary>Waits until a backup contains everything that was acknowledged before this call. That usually takes up to one interval,
    /// but only <paramref name="cancellation"/> limits it.</summary>
    /// <param name="onProblem">Receives a sentence whenever the backup reports a new problem.</param>
    /// <inheritdoc cref="DescribeBackupAsync"/>
    public Task<BackupInfo> WaitForBackupAsync(string backup, Action<string>? onProblem = null, CancellationToken cancellation = default) =>
        Backups.WaitAsync(backup, onProblem, cancellation);

    /// <summary>Lists the recovery points in a target, which any cluster may have written.</summary>
    /// <param name="until">Later points are left out. Null means no limit.</param>
    /// <exception cref="KafkaException">The target can't be read, or has no such point.</exception>
    public async Task<BackupContents> ListRecoveryPointsAsync(
        string url, DateTimeOffset? until = null, CancellationToken cancellation = default)
    {
        var listed = await Backups.ListAsync(url, until, cancellation).ConfigureAwait(false);
        return new(
            Array.ConvertAll(listed.TimesMs, DateTimeOffset.FromUnixTimeMilliseconds),
            Array.ConvertAll(listed.Topics, topic => new BackedUpTopic(topic.Name, topic.Kind, topic.Partitions, topic.Offsets)));
    }

    /// <summary>Has a broker download every object of the last recovery point, and check its checksum.</summary>
    /// <returns>Check <see cref="BackupVerification.Problems"/>.</returns>
    /// <inheritdoc cref="ListRecoveryPointsAsync"/>
    public Task<BackupVerification> VerifyBackupAsync(string url, DateTimeOffset? until = null, CancellationToken cancellation = default) =>
        Backups.VerifyAsync(url, until, cancellation);

    /// <summary>
    /// Starts restoring a recovery point at its original offsets. The restore runs on the brokers as a mirror, and its topics are read-only
    /// until it is complete. Call <see cref="CompleteRestoreAsync"/> next, or <see cref="DeleteMirrorAsync"/> to cancel it.
    /// </summary>
    /// <param name="options">Null to restore the whole cluster from the latest point.</param>
    /// <exception cref="KafkaException">The target has no such point or topic, or a topic already exists.</exception>
    public Task<RestoreSummary> StartRestoreAsync(string url, RestoreOptions? options = null, CancellationToken cancellation = default) =>
        new RestoreAdmin(_client).StartAsync(url, options ?? new(), cancellation);

    /// <summary>Waits until the restored topics are writable, and then deletes the restore's mirror. Only <paramref name="cancellation"/>
    /// limits the wait, and it doesn't cancel the restore.</summary>
    /// <param name="name">The <see cref="RestoreOptions.Name"/>.</param>
    /// <param name="onWaiting">Receives a sentence about what the restore is waiting for, whenever that changes.</param>
    /// <exception cref="KafkaException">The restore does not exist (<see cref="ErrorCode.ResourceNotFound"/>), or was promoted by force
    /// before it was complete (<see cref="ErrorCode.InvalidRequest"/>).</exception>
    public Task CompleteRestoreAsync(string name = "restore", Action<string>? onWaiting = null, CancellationToken cancellation = default) =>
        new RestoreAdmin(_client).CompleteAsync(name, onWaiting, cancellation);
}
