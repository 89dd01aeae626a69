using System.Text.Json.Serialization;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>What the dashboard's pages show, as JSON. Times are milliseconds since 1970, and null means unknown.</summary>
internal static class PageRows
{
    /// <param name="Failure">Why the state is old, or null if it is current.</param>
    public sealed record Page<T>(T? Data, string? Failure, string? Missing = null);

    /// <param name="Matches">The number of rows on all pages.</param>
    public sealed record List<T>(int Matches, T[] Rows);

    public sealed record Overview(
        string ClusterId, int? Controller, string[] Problems, int TopicCount, int PartitionCount, int GroupCount, double PerSecond,
        double[] Rates, Broker[] Brokers, Topic[] Topics, Group[] Groups);

    public sealed record Broker(
        int Id, string Address, string? Rack, string State, bool IsController, int Leaders, int Replicas, Disk[] Disks);

    public sealed record Disk(string Directory, string? Error, long Logs, long Used, long Total, double? FullInDays);

    /// <param name="Problem">The worst problem of the partitions, or null if there is none.</param>
    /// <param name="LagSeconds">The largest lag that a group has in this topic.</param>
    /// <param name="Waiting">Delayed records that are not due yet.</param>
    /// <param name="DeadLetters">The records of a dead-letter topic that were not sent back.</param>
    /// <param name="Kind">The kind of a managed topic, or null for a plain topic.</param>
    public sealed record Topic(
        string Name, bool IsInternal, int Partitions, int Replicas, string? Problem, double PerSecond, double[] Rates, long Bytes,
        long? LastRecord, int Groups, double? LagSeconds, long Waiting, long DeadLetters, string? Kind, string? Owner, string DisplayName);

    public sealed record TopicDetails(Topic Topic, Dictionary<string, string?> Configs, List<Partition> Partitions, Group[] Groups);

    public sealed record Partition(
        int Index, int? Leader, int Epoch, int[] Replicas, int[] InSync, long? Start, long? End, long Bytes, double PerSecond,
        long? LastRecord, string? Problem);

    /// <param name="Topics">The first topics that the group reads.</param>
    /// <param name="Change">The records by which the lag grows in each second. It is negative if the lag shrinks.</param>
    /// <param name="Lags">The recent lags in seconds, oldest first.</param>
    /// <param name="DisplayNames">The display name of each of the topics.</param>
    public sealed record Group(
        string Name, string State, string Type, string[] Topics, long Lag, double? LagSeconds, double Change, double[] Lags,
        string[] DisplayNames);

    /// <param name="Topics">All topics that the group reads.</param>
    /// <param name="Members">The first members of the group.</param>
    public sealed record GroupDetails(
        Group Group, string[] Topics, string Coordinator, string Assignor, Advice[] Advice, int MemberCount, Member[] Members,
        List<Reading> Partitions, Rebalance[] Rebalances);

    public sealed record Advice(string Text, string? Command, string? Topic, int? Partition, long? Record);

    public sealed record Member(string Id, string ClientId, string Host, string? Instance, int Partitions, long Lag);

    /// <param name="Member">The client id of the member that reads the partition.</param>
    public sealed record Reading(
        string Topic, int Partition, long? Offset, long? End, long? Lag, double? LagSeconds, double PerSecond, string? Member,
        string DisplayName);

    public sealed record Rebalance(long Time, int Generation, int Members, string[] Reasons);

    /// <param name="Key">The key in Base64, like all bytes.</param>
    /// <param name="Size">The size of the whole value. The value itself may be shortened.</param>
    public sealed record Record(int Partition, long Offset, long Time, string? Key, string? Value, int Size, Header[] Headers);

    public sealed record Header(string Key, string? Value);

    /// <param name="Next">The start of the next page, as <c>PARTITION:OFFSET,...</c></param>
    /// <param name="IsEnd">True if there are no more records at the moment.</param>
    /// <param name="Skipped">Records that a live view has left out, because they arrive faster than a person can read.</param>
    public sealed record Records(Record[] Rows, string Next, string Previous, bool IsEnd, long Skipped = 0);

    public sealed record Routes(List<Binding> Bindings, List<Queue> Queues);

    /// <param name="Target">The target, or null in the only row of an exchange without bindings.</param>
    public sealed record Binding(
        string Name, string Host, string Label, string Type, bool HasTopic, bool Delays, string? Target, string? Records);

    public sealed record Queue(
        string Name, string Host, string Label, bool IsDurable, int? Broker, long? Ready, long? Unacknowledged,
        int? Consumers, double? PublishRate, double? AckRate, double? OldestSeconds);

    public sealed record CommandLine(string[] Arguments);

    public sealed record CommandResult(int ExitCode, string Output, string Errors);
}

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(PageRows.Page<PageRows.Overview>), TypeInfoPropertyName = "OverviewPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.List<PageRows.Topic>>), TypeInfoPropertyName = "TopicsPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.TopicDetails>), TypeInfoPropertyName = "TopicPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.List<PageRows.Group>>), TypeInfoPropertyName = "GroupsPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.GroupDetails>), TypeInfoPropertyName = "GroupPage")]
[JsonSerializable(typeof(PageRows.Page<PageRows.Routes>), TypeInfoPropertyName = "RoutesPage")]
[JsonSerializable(typeof(PageRows.Records))]
[JsonSerializable(typeof(PageRows.CommandLine))]
[JsonSerializable(typeof(PageRows.CommandResult))]
internal sealed partial class PageJson : JsonSerializerContext;
