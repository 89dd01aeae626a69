using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Finds the results in an answer, for the log.</summary>
internal static class Refusals
{
    public static IEnumerable<(string What, Verdict Verdict)> Of(ControllerAnswer answer) => All(answer).Where(r => !r.Verdict.IsOk);

    /// <summary>Returns all results, including those without an error.</summary>
    public static IEnumerable<(string What, Verdict Verdict)> All(ControllerAnswer answer) => answer switch
    {
        ControllerCommand.RegisterBroker.Answer a => [("registration", a.Verdict)],
        ControllerCommand.ChangeBroker.Answer a => [("broker update", a.Verdict)],
        ControllerCommand.DecommissionBroker.Answer a => [("decommission", a.Verdict)],
        ControllerCommand.UnregisterBroker.Answer a => [("removal of a broker", a.Verdict)],
        ControllerCommand.RaiseMetadataVersion.Answer a => [("metadata.version", a.Verdict)],
        ControllerCommand.AddVoter.Answer { Outcome.IsPending: false } a => [("addition of a voter", a.Outcome.Verdict)],
        ControllerCommand.RemoveVoter.Answer { Outcome.IsPending: false } a => [("removal of a voter", a.Outcome.Verdict)],
        ControllerCommand.CreateTopics.Answer a => a.Topics.Select(t => ($"creation of topic {Named(t)}", t.Verdict)),
        ControllerCommand.DeleteTopics.Answer a => a.Topics.Select(t => ($"deletion of topic {Named(t)}", t.Verdict)),
        ControllerCommand.CreatePartitions.Answer a => a.Topics.Select(t => ($"addition of partitions to {Named(t)}", t.Verdict)),
        ControllerCommand.ChangeConfigs.Answer a => a.Resources.Select(r => ($"config change for {r.Resource}", r.Verdict)),
        RoutesAnswer a => [("queue or exchange update", a.Verdict)],
        ControllerCommand.ChangeTopicKind.Answer a => [("topic kind change", a.Verdict)],
        ControllerCommand.ChangeSink.Answer a => [("sink update", a.Verdict)],
        ControllerCommand.AlterCredentials.Answer a => a.Users.Select(u => ($"credential change for {u.User}", u.Verdict)),
        ControllerCommand.CreateAcls.Answer a => a.Verdicts.Select(v => ("creation of an ACL", v)),
        ControllerCommand.DeleteAcls.Answer a => a.Results.Select(r => ("deletion of ACLs", r.Verdict)),
        ControllerCommand.AlterReassignments.Answer a => a.Partitions.Select(p => ($"reassignment of {p.Partition}", p.Verdict)),
        ControllerCommand.AcceptDataLoss.Answer a => a.Partitions.Select(p => ($"acceptance of data loss in {p.Partition}", p.Verdict)),
        // If the preferred replica leads already, nothing is refused.
        ControllerCommand.ElectLeaders.Answer a => a.Partitions.Where(p => p.Verdict.Error != ErrorCode.ElectionNotNeeded)
            .Select(p => ($"election for {p.Partition}", p.Verdict)),
        ControllerCommand.AlterPartition.Answer a => a.Partitions.Select(p => (
                $"ISR change for partition {p.Partition} of topic {p.Topic}", new Verdict(p.Error, null)))
            .Prepend(("ISR change", new Verdict(a.Error, null))),
        _ => [],
    };

    private static string Named(TopicResult topic) => topic.Name ?? topic.Id.ToString();
}
