using System.Text.Json.Serialization;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Monitoring;

/// <summary>Something that an operator has to solve.</summary>
/// <param name="Kind">The rule that found it, such as <c>consumer-lag</c>. Receivers of alarms depend on these names.</param>
/// <param name="Subject">The consumer, topic, partition, broker or disk that it concerns, or empty for the whole cluster.</param>
/// <param name="Text">The cause and the remedy. It may change while the problem lasts.</param>
/// <param name="Page">The page of the dashboard that shows it, as a URL fragment.</param>
internal sealed record Problem(string Kind, string Subject, string Text, string Page = Problem.ClusterPage)
{
    public const string ClusterPage = "#/cluster";

    /// <summary>Identifies the problem in all readings and on all brokers.</summary>
    public string Id => Subject.Length == 0 ? Kind : $"{Kind}:{Subject}";

    /// <summary>True for a problem of brokers, disks or partitions, as opposed to one of an application.</summary>
    [JsonIgnore]
    public bool IsOfCluster => Kind is not (ClusterProblems.LagKind or ClusterProblems.FailureKind or ClusterProblems.DeadLettersKind);

    /// <summary>The broker that has the problem and reports it, or null. While it is down, the problem's end is unknown.</summary>
    public int? Broker { get; init; }

    public static Problem OfBroker(string kind, BrokerId broker, string text) => new(kind, $"{broker}", text) { Broker = broker.Value };

    public static Problem OfDisk(string kind, BrokerId broker, string directory, string text) =>
        new(kind, $"{broker}:{directory}", text) { Broker = broker.Value };
}
