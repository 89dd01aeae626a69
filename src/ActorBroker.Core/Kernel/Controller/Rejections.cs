using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Finds the results in an answer, for the log.</summary>
internal static class Rejections
{
    public static IEnumerable<(string What, ApiResult Result)> Of(ControllerResponse answer) => All(answer).Where(r => !r.Result.IsOk);

    /// <summary>Returns all results, including those without an error.</summary>
    public static IEnumerable<(string What, ApiResult Result)> All(ControllerResponse answer) => answer switch
    {
        ControllerCommand.RegisterBroker.Answer a => [("registration", a.Result)],
        ControllerCommand.ChangeBroker.Answer a => [("broker update", a.Result)],
        ControllerCommand.DecommissionBroker.Answer a => [("decommission", a.Result)],
        ControllerCommand.UnregisterBroker.Answer a => [("removal of a broker", a.Result)],
        ControllerCommand.RaiseMetadataVersion.Answer a => [("metadata.version", a.Result)],
        ControllerCommand.AddVoter.Answer { Outcome.IsPending: false } a => [("addition of a voter", a.Outcome.Result)],
        ControllerCommand.RemoveVoter.Answer { Outcome.IsPending: false } a => [("removal of a voter", a.Outcome.Result)],
        ControllerCommand.CreateTopics.Answer a => a.Topics.Select(t => ($"creation of topic {Named(t)}", t.Result)),
        ControllerCommand.DeleteTopics.Answer a => a.Topics.Select(t => ($"deletion of topic {Named(t)}", t.Result)),
        ControllerCommand.CreatePartitions.Answer a => a.Topics.Select(t => ($"addition of partitions to {Named(t)}", t.Result)),
        ControllerCommand.ChangeConfigs.Answer a => a.Resources.Select(r => ($"config change for {r.Resource}", r.Result)),
        RoutesResponse a => [("queue or exchange update", a.Result)],
        ControllerCommand.ChangeTopicKind.Answer a => [("topic kind change", a.Result)],
        ControllerCommand.ChangeSink.Answer a => [("sink update", a.Result)],
        ControllerCommand.MirrorCommand.Answer a => [("mirror update", a.Result)],
        ControllerCommand.BackupCommand.Answer a => [("backup update", a.Result)],
        ControllerCommand.AlterCredentials.Answer a => a.Users.Select(u => ($"credential change for {u.User}", u.Result)),
        ControllerCommand.CreateAcls.Answer a => a.Results.Select(v => ("creation of an ACL", v)),
        ControllerCommand.DeleteAcls.Answer a => a.Results.Select(r => ("deletion of ACLs", r.Result)),
        ControllerCommand.AlterReassignments.Answer a => a.Partitions.Select(p => ($"reassignment of {p.Partition}", p.Result)),
        ControllerCommand.AcceptDataLoss.Answer a => a.Partitions.Select(p => ($"acceptance of data loss in {p.Partition}", p.Result)),
        // If the preferred replica leads already, nothing is refused.
        ControllerCommand.ElectLeaders.Answer a => a.Partitions.Where(p => p.Result.Error != ErrorCode.ElectionNotNeeded)
            .Select(p => ($"election for {p.Partition}", p.Result)),
        ControllerCommand.AlterPartition.Answer a => a.Partitions.Select(p => (
                $"ISR change for partition {p.Partition} of topic {p.Topic}", new ApiResult(p.Error, null)))
            .Prepend(("ISR change", new ApiResult(a.Error, null))),
        _ => [],
    };

    private static string Named(TopicResult topic) => topic.Name ?? topic.Id.ToString();
}
