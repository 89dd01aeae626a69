using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controller;

internal static partial class Log
{
    [LoggerMessage(4001, LogLevel.Information, "Controller starts at metadata version {Version} with {Topics} topics")]
    public static partial void Recovered(ILogger log, long version, int topics);

    [LoggerMessage(4002, LogLevel.Debug, "Metadata version {Version}: {Change}")]
    public static partial void Changed(ILogger log, long version, MetadataEvent change);

    [LoggerMessage(4003, LogLevel.Error,
        "Controller refuses a request whose changes have {Bytes} bytes: a message to the voters has room for {Limit}")]
    public static partial void TooLarge(ILogger log, int bytes, int limit);

    [LoggerMessage(4004, LogLevel.Error, "The controller's journal can't be read; the controller tries again")]
    public static partial void RecoveryFailed(ILogger log, Exception cause);

    [LoggerMessage(4006, LogLevel.Warning, "Broker {Broker} is unreachable; the controller fences it")]
    public static partial void Fences(ILogger log, BrokerId broker);

    [LoggerMessage(4007, LogLevel.Information, "Broker {Broker} is reachable and has caught up; it may lead")]
    public static partial void Unfences(ILogger log, BrokerId broker);

    [LoggerMessage(4008, LogLevel.Information, "Controller refuses {Sender} the {What}: {Error}. {Why}")]
    public static partial void Refuses(ILogger log, Address sender, string what, ErrorCode error, string? why);

    [LoggerMessage(4009, LogLevel.Information, "Controller refuses {Count} more of the same request")]
    public static partial void RefusesMore(ILogger log, int count);

    [LoggerMessage(4010, LogLevel.Warning,
        "This broker reaches no controller. One is elected when a majority of the voters reach each other; "
        + "of them, [{Silent}] don't answer")]
    public static partial void HasNoController(ILogger log, string silent);

    [LoggerMessage(4012, LogLevel.Warning, "The controller of epoch {Epoch} resigns, because no majority of the voters reaches it")]
    public static partial void LacksQuorum(ILogger log, Epoch epoch);

    [LoggerMessage(4013, LogLevel.Warning, "The controller on broker {Broker} has not answered for {Timeout}")]
    public static partial void ControllerIsSilent(ILogger log, BrokerId broker, TimeSpan timeout);

    [LoggerMessage(4014, LogLevel.Warning, "Broker {Broker}, which ran the controller, has stopped")]
    public static partial void ControllerHasEnded(ILogger log, BrokerId broker);

    [LoggerMessage(4090, LogLevel.Warning,
        "{Node} belongs to cluster '{Other}', not to {Own}, and is ignored. "
        + "One of the two clusters has an outdated address in its configuration")]
    public static partial void ForeignBroker(ILogger log, Address node, string other, string own);

    [LoggerMessage(4091, LogLevel.Warning, "The controller of epoch {Epoch} resigns, because the voters that it reaches commit nothing")]
    public static partial void CommitsNothing(ILogger log, Epoch epoch);

    [LoggerMessage(4015, LogLevel.Warning,
        "{Count} partitions have no leader now. One of them is {Partition}: start broker {Complete} again, which has all committed "
        + "records. If its data are lost for good, another replica can lead, without the records that it lacks: actorbroker topics "
        + "elect-leaders --election-type unclean. `actorbroker cluster status` shows what the others need")]
    public static partial void LeadersLost(ILogger log, int count, TopicPartition partition, string complete);

    [LoggerMessage(4101, LogLevel.Debug, "Asks the voters to elect it controller in epoch {Epoch}")]
    public static partial void Campaigns(ILogger log, Epoch epoch);

    [LoggerMessage(4102, LogLevel.Information, "Elected controller in epoch {Epoch}, at offset {End} of the journal")]
    public static partial void Elected(ILogger log, Epoch epoch, Offset end);

    [LoggerMessage(4103, LogLevel.Warning,
        "Broker {Winner} has taken over as controller, or tries to: epoch {Epoch} is replaced by {Other}")]
    public static partial void Replaced(ILogger log, BrokerId winner, Epoch epoch, Epoch other);

    [LoggerMessage(4104, LogLevel.Warning,
        "The voters are {Found}, and this broker's configuration names {Configured}. Name them all in controller.quorum.voters or "
        + "controller.quorum.bootstrap.servers of all brokers before their next start: a broker that has lost its disk relies on that")]
    public static partial void OtherVoters(ILogger log, string found, string configured);

    [LoggerMessage(4105, LogLevel.Error,
        "The controller's journal in {Folder} can't be read, and was renamed to {NewName}; this voter gets it from the others")]
    public static partial void DamagedJournal(ILogger log, Exception cause, string folder, string newName);

    [LoggerMessage(4114, LogLevel.Error,
        "{Path} of the controller's journal was corrupt, and was written again from memory. Check the health of the disk")]
    public static partial void JournalRepaired(ILogger log, string path);

    [LoggerMessage(4115, LogLevel.Error, "Can't verify or repair the controller's journal in {Folder}. The broker tries again")]
    public static partial void JournalScrubFailed(ILogger log, Exception cause, string folder);

    [LoggerMessage(4106, LogLevel.Information, "Voter with {Entries} entries of the controller's journal, up to offset {End}")]
    public static partial void VoterOpened(ILogger log, int entries, Offset end);

    [LoggerMessage(4107, LogLevel.Information, "Voter with an empty disk: it gets the controller's journal from the others")]
    public static partial void VoterIsNew(ILogger log);

    [LoggerMessage(4108, LogLevel.Error,
        "Voter {Voter} has the journal of another cluster's controller: it does not count, and nothing is written there. Stop "
        + "that broker, correct its log.dirs or empty them, and start it again")]
    public static partial void ForeignVoter(ILogger log, BrokerId voter);

    [LoggerMessage(4109, LogLevel.Warning,
        "No controller was elected in {Campaigns} attempts. Of the voters, {Voters}. The first election of all "
        + "needs all of them, later ones a majority of those that have the journal. If that is lost for good: actorbroker cluster recover")]
    public static partial void NotElected(ILogger log, int campaigns, string voters);

    [LoggerMessage(4110, LogLevel.Information, "Voter {Voter} has all committed changes on its disk: its vote counts")]
    public static partial void VoterCounts(ILogger log, BrokerId voter);

    [LoggerMessage(4111, LogLevel.Warning,
        "There is no room for the controller's journal in {Folder}: this voter does not vote until there is ({Cause})")]
    public static partial void NoRoom(ILogger log, string folder, string cause);

    [LoggerMessage(4112, LogLevel.Error,
        "The controller's journal can't be written or read in {Folder}: this voter does not vote until it can")]
    public static partial void DiskFailed(ILogger log, Exception cause, string folder);

    [LoggerMessage(4180, LogLevel.Warning,
        "Voter {Voter} has lost entries of the controller's journal, as after a restore from a backup. It counts again "
        + "when it has caught up")]
    public static partial void RestoredVoter(ILogger log, BrokerId voter);

    [LoggerMessage(4181, LogLevel.Error,
        "This controller has the journal from before `actorbroker cluster recover`, and stops: broker {Voter} has the recovered one")]
    public static partial void JournalReplaced(ILogger log, BrokerId voter);

    [LoggerMessage(4182, LogLevel.Warning,
        "The controller's journal in {Folder} is from before `actorbroker cluster recover`, and was renamed to "
        + "{NewName}; this voter gets the recovered one")]
    public static partial void OutdatedJournal(ILogger log, string folder, string newName);

    [LoggerMessage(4183, LogLevel.Information, "Broker {Broker} is no voter, so its controller stops; the voters elect another one")]
    public static partial void Resigns(ILogger log, BrokerId broker);

    [LoggerMessage(4184, LogLevel.Warning,
        "The list of the voters in {Folder} can't be used; without it, a starting broker asks the voters of its configuration ({Cause})")]
    public static partial void VotersFileFailed(ILogger log, string folder, string cause);

    [LoggerMessage(4113, LogLevel.Information, "The controller's journal can be written in {Folder} again")]
    public static partial void DiskWorksAgain(ILogger log, string folder);

    [LoggerMessage(4070, LogLevel.Information,
        "A broker has joined or is dead, so the controller reassigns {Partitions} partitions and copies {Bytes} bytes. "
        + "actorbroker topics reassign --list shows the rest")]
    public static partial void Balances(ILogger log, int partitions, long bytes);
}
