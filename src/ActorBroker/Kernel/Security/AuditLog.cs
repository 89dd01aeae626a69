using ActorBroker.Core.Controller;
using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Security;

/// <summary>Logs denied requests, failed logins over HTTP, and administrators' changes. The log has a category of its own, so that it can
/// be written to another place. It never contains the values of configs.</summary>
internal static partial class AuditLog
{
    public const string Category = "ActorBroker.Audit";

    /// <summary>The most characters that are logged of a name that a client has chosen.</summary>
    private const int MaxLength = 300;

    public static void Denied(ClientContext context, Permission permission, string name)
    {
        if (!AdmitsRefusal(context)) return;
        Denied(
            context.Audit, Printable($"{context.Principal}"), context.Client.Address, permission.Operation, permission.Type,
            Printable(name));
    }

    /// <summary>Logs each change of a command, including the refused changes.</summary>
    public static void Changed(ClientContext context, ControllerCommand command, ControllerResponse answer)
    {
        foreach (var (what, result) in ChangesOf(command, answer)) Changed(context, what, result.Error);
    }

    public static void Changed(ClientContext context, string what, ErrorCode error)
    {
        if (error != ErrorCode.None && !AdmitsRefusal(context)) return;
        var outcome = error == ErrorCode.None ? "done" : $"{error}";
        Changed(context.Audit, Printable($"{context.Principal}"), context.Client.Address, Printable(what), outcome);
    }

    /// <summary>The dashboard sends the changes of all users with all permissions as one client, so the line of a change does not name the
    /// user. This line does, and precedes it.</summary>
    public static void UsesDashboard(ILogger log, string user, string address) =>
        UsesDashboard(log, new KafkaPrincipal(KafkaPrincipal.User, Printable(user)), address);

    /// <inheritdoc cref="UsesDashboard(ILogger, string, string)"/>
    public static void UsesManagementApi(ILogger log, string user, string address, string request) =>
        UsesManagementApi(log, new KafkaPrincipal(KafkaPrincipal.User, Printable(user)), address, Printable(request));

    /// <param name="user">The name that the client has given.</param>
    /// <param name="count">The number of failed logins since the last line.</param>
    public static void LoginFailed(ILogger log, string user, string address, int count) =>
        LoginFailed(log, new KafkaPrincipal(KafkaPrincipal.User, Printable(user)), address, count);

    private static bool AdmitsRefusal(ClientContext context)
    {
        if (context.Rejections is not { } limit) return true;
        if (!limit.Admits(context.Principal, out var omitted)) return false;
        if (omitted > 0) Omitted(context.Audit, Printable($"{context.Principal}"), omitted);
        return true;
    }

    [LoggerMessage(9705, LogLevel.Warning, "{Principal} was denied {Count} more time(s); individual entries were suppressed")]
    private static partial void Omitted(ILogger log, string principal, int count);

    [LoggerMessage(9701, LogLevel.Information, "{Principal} at {Address} is denied {Operation} on {Type} {Name}")]
    private static partial void Denied(
        ILogger log, string principal, string address, AclOperation operation, AclResourceType type, string name);

    [LoggerMessage(9702, LogLevel.Information, "{Principal} at {Address}: {What}: {Outcome}")]
    private static partial void Changed(ILogger log, string principal, string address, string what, string outcome);

    [LoggerMessage(9703, LogLevel.Information, "{Principal} at {Address} sent a command from the dashboard")]
    private static partial void UsesDashboard(ILogger log, KafkaPrincipal principal, string address);

    [LoggerMessage(19301, LogLevel.Information, "{Principal} at {Address} sent {Request} to the management API")]
    private static partial void UsesManagementApi(ILogger log, KafkaPrincipal principal, string address, string request);

    [LoggerMessage(
        9704, LogLevel.Information,
        "{Principal} at {Address} failed to authenticate over HTTP. Failed attempts since last report: {Count}")]
    private static partial void LoginFailed(ILogger log, KafkaPrincipal principal, string address, int count);

    private static IEnumerable<(string What, ApiResult Result)> ChangesOf(ControllerCommand command, ControllerResponse answer) =>
        (command, answer) switch
        {
            (ControllerCommand.CreateTopics { ValidateOnly: true } or ControllerCommand.CreatePartitions { ValidateOnly: true }
                or ControllerCommand.ChangeConfigs { ValidateOnly: true } or ControllerCommand.RaiseMetadataVersion { ValidateOnly: true }
                or ControllerCommand.CreateMirror { ValidateOnly: true } or ControllerCommand.ChangeMirror { ValidateOnly: true },
                _) => [],
            (ControllerCommand.ChangeConfigs c, ControllerCommand.ChangeConfigs.Answer a) =>
                c.Resources.Zip(a.Resources, (change, result) => (
                $"change of {string.Join(", ", change.Edits.Select(edit => edit.Key))} on {change.Resource.Type} {change.Resource.Name}",
                result.Result)),
            (ControllerCommand.CreateAcls c, ControllerCommand.CreateAcls.Answer a) =>
                c.Acls.Zip(a.Results, (acl, outcome) => ($"creation of ACL {TextOf(acl)}", outcome)),
            (_, ControllerCommand.DeleteAcls.Answer a) =>
                a.Results.SelectMany(result => result.Acls.Select(acl => ($"deletion of ACL {TextOf(acl)}", result.Result))),
            (ControllerCommand.ChangeRoutes c, RoutesResponse a) => [(c.Describe(), a.Result)],
            (ControllerCommand.ChangeSink c, ControllerCommand.ChangeSink.Answer a) =>
                [($"{c.Operation} of sink {c.Name} on topic {c.Topic}", a.Result)],
            (ControllerCommand.CreateMirror c, ControllerCommand.MirrorCommand.Answer a) =>
                [($"{MirrorOperation.Create} of mirror {c.Mirror.Name}", a.Result)],
            (ControllerCommand.ChangeMirror c, ControllerCommand.MirrorCommand.Answer a) =>
                [($"{c.Operation} of mirror {c.Name} {string.Join(", ", c.Topics)}".TrimEnd(), a.Result)],
            (ControllerCommand.ChangeBackup c, ControllerCommand.BackupCommand.Answer a) =>
                [($"{c.Operation} of backup {c.Backup.Name} {c.Backup.Url}".TrimEnd(), a.Result)],
            (ControllerCommand.ChangeTopicKind c, ControllerCommand.ChangeTopicKind.Answer a) =>
                [($"change of the kind of topic {c.Topic} to {c.Kind.Name()}", a.Result)],
            _ => Rejections.All(answer),
        };

    private static string TextOf(Acl acl) =>
        $"{acl.PermissionType} {acl.Principal} {acl.Operation} on {acl.PatternType} {acl.ResourceType} {acl.ResourceName} from {acl.Host}";

    /// <summary>Names may have any characters and length, but a log entry must stay one line.</summary>
    private static string Printable(string text) =>
        string.Concat((text.Length <= MaxLength ? text : text[..MaxLength] + "...").Select(static c => char.IsControl(c) ? '?' : c));
}
