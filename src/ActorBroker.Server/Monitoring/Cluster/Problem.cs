using System.Text.Json.Serialization;

namespace ActorBroker.Server.Monitoring;

/// <summary>Something that an operator has to solve.</summary>
/// <param name="Kind">The rule that found it, such as <c>consumer-lag</c>. Receivers of alarms depend on these names.</param>
/// <param name="Subject">The consumer, topic or disk that it concerns, or empty for the whole cluster.</param>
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

    /// <summary>Makes one problem of the whole cluster for each text.</summary>
    public static IEnumerable<Problem> OfCluster(string kind, IEnumerable<string> texts, string page = ClusterPage) =>
        texts.Select(text => new Problem(kind, "", text, page));
}
