using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

internal abstract partial record ControllerCommand
{
    /// <summary>A command about backups.</summary>
    public abstract record BackupCommand : ControllerCommand
    {
        [Message("backup")]
        public sealed record Answer(ApiResult Result) : ControllerResponse;
    }

    /// <param name="Backup">The requested settings, as <see cref="AlterBackupRequest"/> describes them.</param>
    [Message("change-backup")]
    public sealed record ChangeBackup(BackupOperation Operation, BackupImage Backup) : BackupCommand;

    /// <summary>Succeeds if the broker still coordinates this backup. It changes nothing, but the response brings the sender's metadata up
    /// to date.</summary>
    [Message("confirm-backup")]
    public sealed record ConfirmBackup(BackupImage Backup, BrokerId Coordinator) : BackupCommand, ILinearizableRead;
}
