using System.Text.Json.Serialization;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Records;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>What the dashboard's pages show, as JSON. Times are milliseconds since 1970, and null means unknown.</summary>
internal static class PageRows
{
    /// <param name="Failure">Why the state is old, or null if it is current.</param>
    /// <param name="Missing">Why the page has no data, if its subject does not exist.</param>
    public sealed record Page<T>(T? Data, string? Failure, string? Missing = null);

    /// <param name="Matches">The number of rows on all pages.</param>
    public sealed record List<T>(int Matches, T[] Rows);

    /// <param name="WhyReadOnly">Why this browser can't change anything, or null if the ACLs of its user decide.</param>
    /// <param name="IsRestricted">True if ACLs limit what the user sees.</param>
    public sealed record Session(int Broker, string? User, string? WhyReadOnly, bool IsRestricted, bool HasHistory);

    /// <param name="IsLoaded">False while the first reading is incomplete, so that more problems may follow.</param>
    /// <param name="ProblemPages">The page of each problem.</param>
    /// <param name="Caveats">What the list of problems can't cover, because figures are unknown.</param>
    /// <param name="TopicCount">Like the other totals, it leaves out internal topics.</param>
    public sealed record Overview(
        bool IsLoaded, int? Controller, string[] Problems, string[] ProblemPages, int ProblemCount, string[] Caveats, int TopicCount,
        int PartitionCount, int? GroupCount, int? QueueCount, int ConsumerCount, double? PerSecond, double[] Rates, Broker[] Brokers,
        Topic[] Topics, Group[] Groups);

    /// <param name="Problems">The problems of brokers, disks and partitions.</param>
    public sealed record Cluster(string ClusterId, string[] Problems, Broker[] Brokers);

    public sealed record Broker(
        int Id, string Address, string? Rack, string State, bool IsController, int Leaders, int Replicas, Disk[] Disks);

    /// <param name="Largest">The topics that use the most space on this disk.</param>
    public sealed record Disk(string Directory, string? Error, long Logs, long? Free, long? Total, double? FullInDays, TopicSize[] Largest);

    public sealed record TopicSize(string Name, string DisplayName, long Bytes);

    /// <param name="Problem">The worst problem of the partitions, or null if there is none.</param>
    /// <param name="Lag">The lags of all its consumers, of which the age is the largest.</param>
    /// <param name="Waiting">Delayed records that are not due yet.</param>
    /// <param name="DeadLetters">The records of a dead-letter topic that were neither redriven nor discarded.</param>
    /// <param name="Kind">The kind of a managed topic, or null for a plain topic.</param>
    /// <param name="DelayLog">The internal topic in which its delayed records wait, if any do.</param>
    public sealed record Topic(
        string Name, int Partitions, int Replicas, string? Problem, double? PerSecond, double[] Rates, long? Bytes,
        long? LastRecord, int Groups, Bounds? Lag, long? Waiting, long? DeadLetters, string? Kind, string? Owner, string DisplayName,
        string? DelayLog);

    /// <param name="Records">The number of offsets that the log holds.</param>
    public sealed record TopicDetails(Topic Topic, long? Records, List<Partition> Partitions, Group[] Groups);

    public sealed record Partition(
        int Index, int? Leader, int[] Replicas, int[] InSync, long? Start, long? End, long? Bytes, double? PerSecond, long? LastRecord,
        string? Problem);

    /// <summary>What is known of a lag. See <see cref="Client.Admin.Lag"/>.</summary>
    public sealed record Bounds(long AtLeast, long? AtMost, double AtLeastSeconds, bool IsAgeExact);

    /// <summary>A consumer of any kind.</summary>
    /// <param name="Name">The key of the consumer.</param>
    /// <param name="Topics">The first topics that it reads.</param>
    /// <param name="Lag">The lag in records, if it is known exactly.</param>
    /// <param name="Change">The records by which the lag's upper bound grows in each second. It is negative if it shrinks.</param>
    /// <param name="Lags">The recent lags in seconds, oldest first.</param>
    /// <param name="DisplayNames">The display name of each of the topics.</param>
    public sealed record Group(
        string Name, string State, string Kind, string Label, string Page, int? Members, string[] Topics, long? Lag, Bounds Bounds,
        double? Change, double[] Lags, string[] DisplayNames, bool IsProblem);

    /// <param name="Topics">All topics that the consumer reads.</param>
    /// <param name="Members">The first members of a group.</param>
    /// <param name="Problem">Why its lag is a problem, or null if it is not.</param>
    public sealed record GroupDetails(
        Group Group, string[] Topics, string Coordinator, string Assignor, string? Problem, Advice[] Advice, Member[] Members,
        List<Reading> Partitions, Rebalance[] Rebalances);

    /// <param name="Command">The arguments of a command that helps.</param>
    public sealed record Advice(string Text, string[]? Command, string? Topic, int? Partition, long? Record);

    public sealed record Member(string Id, string ClientId, string Host, string? Instance, int Partitions, Bounds Lag);

    /// <param name="Member">The client id of the member that reads the partition.</param>
    public sealed record Reading(
        string Topic, int Partition, long? Offset, long? End, Bounds Lag, double? PerSecond, string? Member, string DisplayName);

    public sealed record Rebalance(long Time, int Generation, int Members, string[] Reasons);

    public sealed record Routes(List<Binding> Bindings, List<Queue> Queues);

    /// <param name="Target">The target, or null in the only row of an exchange without bindings.</param>
    public sealed record Binding(
        string Name, string Host, string Label, string Type, bool HasTopic, bool Delays, string? Target, string? Records);

    /// <param name="Consumer">The key of the queue among the consumers.</param>
    public sealed record Queue(
        string Name, string Host, string Label, string? Consumer, bool IsDurable, int? Broker, long? Ready, long? Unacknowledged,
        int? Consumers, double? PublishRate, double? DeliverRate, double? AckRate, double? OldestSeconds, string? Problem);

    /// <param name="Size">The size of the whole value, or null for a tombstone.</param>
    /// <param name="Headers">The first headers.</param>
    public sealed record Record(int Partition, long Offset, long Time, DecodedField? Key, DecodedField? Value, int? Size, Header[] Headers);

    public sealed record Header(string Key, DecodedField? Value);

    /// <param name="Next">The start of the next page, as <c>PARTITION:OFFSET,...</c></param>
    /// <param name="IsEnd">True if there are no more records at the moment.</param>
    /// <param name="Warnings">The partitions and offsets that can't be read.</param>
    /// <param name="Skipped">Records that a live view has left out, because they arrive faster than a person can read.</param>
    public sealed record Records(
        Record[] Rows, string Next, string Previous, bool IsStart, bool IsEnd, string[] Warnings, long Skipped = 0);

    /// <param name="Exact">The record in the JSON of <c>produce --input-format json</c>, or null if it is too large to edit.</param>
    /// <param name="Readers">The consumers of the topic.</param>
    /// <param name="Warnings">The reasons why the key or value is not shown decoded with its schema.</param>
    public sealed record RecordDetails(
        string Topic, int Partition, long Offset, long Time, Field? Key, Field? Value, Header[] Headers, int HeaderCount, string? Exact,
        Reader[] Readers, string[] Warnings);

    /// <param name="Forms">The ways to show the bytes, the most likely first.</param>
    public sealed record Field(int Size, DecodedField[] Forms);

    /// <param name="HasPassed">Whether the consumer's position is after the record.</param>
    public sealed record Reader(string Label, string Kind, string Page, bool? HasPassed);

    /// <summary>One event of a search. The counts are totals, and the rows are new.</summary>
    /// <param name="State">A <see cref="SearchState"/> in camel case, or <c>failed</c>.</param>
    /// <param name="MayMissLate">See <see cref="RecordSearch.MayMissLate"/>.</param>
    public sealed record SearchUpdate(
        string State, Record[] Rows, long Records, long Bytes, double Done, string Next, string[] Warnings, bool MayMissLate,
        string? Failure = null);

    /// <param name="Input">The text on standard input.</param>
    public sealed record CommandLine(string[] Arguments, string? Input = null);

    public sealed record CommandResult(int ExitCode, string Output, string Errors);
}

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(PageRows.Page<PageRows.Overview>), TypeInfoPropertyName = "OverviewPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.Cluster>), TypeInfoPropertyName = "ClusterPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.List<PageRows.Topic>>), TypeInfoPropertyName = "TopicsPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.TopicDetails>), TypeInfoPropertyName = "TopicPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.List<PageRows.Group>>), TypeInfoPropertyName = "GroupsPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.GroupDetails>), TypeInfoPropertyName = "GroupPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.List<PageRows.Queue>>), TypeInfoPropertyName = "QueuesPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.Queue>), TypeInfoPropertyName = "QueuePage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.Routes>), TypeInfoPropertyName = "RoutesPage")]
[JsonSerializable(typeof(PageRows.Page<ClusterMonitor.Status>), TypeInfoPropertyName = "AlarmsPage")]
[JsonSerializable(typeof(Dictionary<string, HistoryChart>), TypeInfoPropertyName = "Charts")]
[JsonSerializable(typeof(PageRows.Session))]
[JsonSerializable(typeof(PageRows.Records))]
[JsonSerializable(typeof(PageRows.RecordDetails))]
[JsonSerializable(typeof(PageRows.SearchUpdate))]
[JsonSerializable(typeof(PageRows.CommandLine))]
[JsonSerializable(typeof(PageRows.CommandResult))]
internal sealed partial class PageJson : JsonSerializerContext;
