using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controller;

internal static partial class Log
{
    [LoggerMessage(4001, LogLevel.Information, "Controller starting at metadata version {Version} with {Topics} topic(s)")]
    public static partial void Recovered(ILogger log, long version, int topics);

    [LoggerMessage(4190, LogLevel.Information, "Migrating the metadata of an earlier release to metadata.version {Level}")]
    public static partial void Migrates(ILogger log, short level);

    [LoggerMessage(4002, LogLevel.Debug, "Metadata version {Version}: {Change}")]
    public static partial void Changed(ILogger log, long version, MetadataEvent change);

    [LoggerMessage(4003, LogLevel.Error,
        "Controller rejected a request with {Bytes} bytes of changes: messages to the voters are limited to {Limit}")]
    public static partial void TooLarge(ILogger log, int bytes, int limit);

    [LoggerMessage(4004, LogLevel.Error, "Failed to read the controller journal; retrying")]
    public static partial void RecoveryFailed(ILogger log, Exception cause);

    [LoggerMessage(4006, LogLevel.Warning, "Broker {Broker} is unreachable; fencing it")]
    public static partial void Fences(ILogger log, BrokerId broker);

    [LoggerMessage(4007, LogLevel.Information, "Broker {Broker} is reachable and has caught up; it is now eligible for leadership")]
    public static partial void Unfences(ILogger log, BrokerId broker);

    [LoggerMessage(4008, LogLevel.Information, "Controller rejected a request from {Sender} ({What}): {Error}. {Why}")]
    public static partial void Refuses(ILogger log, Address sender, string what, ErrorCode error, string? why);

    [LoggerMessage(4009, LogLevel.Information, "Controller rejected {Count} more item(s) in the same request")]
    public static partial void RefusesMore(ILogger log, int count);

    [LoggerMessage(4010, LogLevel.Warning,
        "No controller is reachable. Electing one requires a majority of the voters; voters [{Silent}] are not responding")]
    public static partial void HasNoController(ILogger log, string silent);

    [LoggerMessage(4016, LogLevel.Warning,
        "No controller is reachable, although all voters ({Voters}) are responding. See their logs. If they have lost their journals, or "
        + "were restored from copies that name other voters, run: actorbroker cluster recover")]
    public static partial void VotersHaveNoController(ILogger log, string voters);

    [LoggerMessage(4012, LogLevel.Warning,
        "The controller for epoch {Epoch} is resigning because it lost contact with a majority of the voters")]
    public static partial void LacksQuorum(ILogger log, Epoch epoch);

    [LoggerMessage(4013, LogLevel.Warning, "The controller on broker {Broker} has not responded for {Timeout}")]
    public static partial void ControllerIsSilent(ILogger log, BrokerId broker, TimeSpan timeout);

    [LoggerMessage(4014, LogLevel.Warning, "Broker {Broker}, which was running the controller, has stopped")]
    public static partial void ControllerHasEnded(ILogger log, BrokerId broker);

    [LoggerMessage(4090, LogLevel.Warning,
        "Ignoring {Node} because it belongs to cluster '{Other}', not '{Own}'. "
        + "One of the two clusters has an outdated address in its configuration")]
    public static partial void ForeignBroker(ILogger log, Address node, string other, string own);

    [LoggerMessage(4091, LogLevel.Warning,
        "The controller for epoch {Epoch} is resigning because the reachable voters are not committing entries")]
    public static partial void CommitsNothing(ILogger log, Epoch epoch);

    [LoggerMessage(4015, LogLevel.Warning,
        "{Count} partition(s) now have no leader, including {Partition}. Restart broker {Complete}, which holds all committed records. If "
        + "its data is permanently lost, elect another replica, at the cost of any records it is missing: actorbroker topics elect-leaders "
        + "--election-type unclean. Run `actorbroker cluster status` for the other partitions")]
    public static partial void LeadersLost(ILogger log, int count, TopicPartition partition, string complete);

    [LoggerMessage(4101, LogLevel.Debug, "Requesting votes to become controller in epoch {Epoch}")]
    public static partial void Campaigns(ILogger log, Epoch epoch);

    [LoggerMessage(4102, LogLevel.Information, "Elected controller in epoch {Epoch} at journal offset {End}")]
    public static partial void Elected(ILogger log, Epoch epoch, Offset end);

    [LoggerMessage(4103, LogLevel.Warning,
        "Broker {Winner} has become controller or started an election: epoch {Epoch} is superseded by {Other}")]
    public static partial void Replaced(ILogger log, BrokerId winner, Epoch epoch, Epoch other);

    [LoggerMessage(4104, LogLevel.Warning,
        "The current voters are {Found}, but this broker is configured with {Configured}. List all voters in controller.quorum.voters or "
        + "controller.quorum.bootstrap.servers on every broker before its next restart; a broker that loses its disk relies on this list")]
    public static partial void OtherVoters(ILogger log, string found, string configured);

    [LoggerMessage(4105, LogLevel.Error,
        "The controller journal in {Folder} is unreadable and was renamed to {NewName}; it will be replicated from the other voters")]
    public static partial void DamagedJournal(ILogger log, Exception cause, string folder, string newName);

    [LoggerMessage(4114, LogLevel.Error,
        "Controller journal file {Path} was corrupt and has been rewritten from memory. Check the health of the disk")]
    public static partial void JournalRepaired(ILogger log, string path);

    [LoggerMessage(4115, LogLevel.Error, "Failed to verify or repair the controller journal in {Folder}; retrying")]
    public static partial void JournalScrubFailed(ILogger log, Exception cause, string folder);

    [LoggerMessage(4116, LogLevel.Warning,
        "One copy of the controller journal file {Path} was corrupt or incomplete, and has been rewritten from the other")]
    public static partial void JournalCopyRestored(ILogger log, string path);

    [LoggerMessage(4117, LogLevel.Error,
        "In the controller journal in {Folder}, {Damage}; it will be repaired from the other voters. Check the health of the disk")]
    public static partial void JournalNeedsRepair(ILogger log, string folder, Core.Controller.Quorum.VoterDamage damage);

    [LoggerMessage(4118, LogLevel.Information, "The controller journal in {Folder} has been repaired from the other voters")]
    public static partial void JournalIntactAgain(ILogger log, string folder);

    [LoggerMessage(4119, LogLevel.Error,
        "The controller journal in {Folder} is damaged: {Reason}. This broker will not vote until a majority of the other voters has "
        + "confirmed its journal. Check the health of the disk")]
    public static partial void VoterHasForgotten(ILogger log, string folder, string reason);

    [LoggerMessage(4120, LogLevel.Error,
        "The controller journal in {Folder} is committed up to offset {Committed}, but the controller on broker {Leader} has a different "
        + "entry at offset {At}: other voters were restored from an older copy. This voter keeps its journal and does not follow that "
        + "controller. To accept the loss of its changes, stop this broker and delete the folder. To keep them instead, stop all brokers "
        + "and run `actorbroker cluster recover` on this one")]
    public static partial void JournalForked(ILogger log, string folder, BrokerId leader, Offset at, Offset committed);

    [LoggerMessage(4106, LogLevel.Information, "Voter loaded {Entries} controller journal entries, up to offset {End}")]
    public static partial void VoterOpened(ILogger log, int entries, Offset end);

    [LoggerMessage(4107, LogLevel.Information, "Voter starting with an empty controller journal")]
    public static partial void VoterIsNew(ILogger log);

    [LoggerMessage(4108, LogLevel.Error,
        "Ignoring voter {Voter} because its controller journal belongs to another cluster; nothing will be written to it. Stop that "
        + "broker, correct or empty its log.dirs, and restart it")]
    public static partial void ForeignVoter(ILogger log, BrokerId voter);

    [LoggerMessage(4109, LogLevel.Warning,
        "No controller was elected after {Campaigns} attempts. Voter status: {Voters}. A cluster's first election requires all voters; "
        + "later elections require a majority, and an intact copy of each committed entry. If either is permanently lost, run: "
        + "actorbroker cluster recover")]
    public static partial void NotElected(ILogger log, int campaigns, string voters);

    [LoggerMessage(4110, LogLevel.Information, "Voter {Voter} has stored all committed changes and is now eligible to vote")]
    public static partial void VoterCounts(ILogger log, BrokerId voter);

    [LoggerMessage(4111, LogLevel.Warning,
        "No space left for the controller journal in {Folder}; this broker will not vote until space is available ({Cause})")]
    public static partial void NoRoom(ILogger log, string folder, string cause);

    [LoggerMessage(4112, LogLevel.Error,
        "Failed to read or write the controller journal in {Folder}; this broker will not vote until the journal is accessible")]
    public static partial void DiskFailed(ILogger log, Exception cause, string folder);

    [LoggerMessage(4180, LogLevel.Warning,
        "Voter {Voter} is missing controller journal entries, possibly after a restore from backup. It can vote again once it has caught "
        + "up")]
    public static partial void RestoredVoter(ILogger log, BrokerId voter);

    [LoggerMessage(4181, LogLevel.Error,
        "Stopping this controller because its journal predates `actorbroker cluster recover`; broker {Voter} has the recovered journal")]
    public static partial void JournalReplaced(ILogger log, BrokerId voter);

    [LoggerMessage(4182, LogLevel.Warning,
        "The controller journal in {Folder} predates `actorbroker cluster recover` and was renamed to {NewName}; this voter will replicate "
        + "the recovered journal")]
    public static partial void OutdatedJournal(ILogger log, string folder, string newName);

    [LoggerMessage(4183, LogLevel.Information,
        "Broker {Broker} is no longer a voter and is stepping down as controller; the remaining voters will elect a new one")]
    public static partial void Resigns(ILogger log, BrokerId broker);

    [LoggerMessage(4184, LogLevel.Warning,
        "The voter list in {Folder} is unusable; on startup, the broker will fall back to the configured voters ({Cause})")]
    public static partial void VotersFileFailed(ILogger log, string folder, string cause);

    [LoggerMessage(4185, LogLevel.Warning, "Failed to store the voter list in {Folder}; retrying ({Cause})")]
    public static partial void VotersNotStored(ILogger log, string folder, string cause);

    [LoggerMessage(4113, LogLevel.Information, "The controller journal in {Folder} is writable again")]
    public static partial void DiskWorksAgain(ILogger log, string folder);

    [LoggerMessage(4070, LogLevel.Information,
        "Reassigning {Partitions} partition(s) ({Bytes} bytes to copy) because a broker joined or failed. Track progress with 'actorbroker "
        + "topics reassign --list'")]
    public static partial void Balances(ILogger log, int partitions, long bytes);
}
