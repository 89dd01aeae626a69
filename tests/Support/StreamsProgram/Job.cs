namespace ActorBroker.Tests.Support.StreamsProgram;

/// <summary>A topology and its settings, which are the same for both engines.</summary>
/// <param name="Operators">Each operator reads the topic with its name. Operators can't share a topic, because in Streamiz 1.8.2 an
/// aggregation changes the timestamp of the record that the next operator of the same stream gets.</param>
/// <param name="Application">The application's id, with which the names of its output topics begin.</param>
internal sealed record Job(string[] Operators, string Servers, string Application, string StateDirectory, TimeSpan CommitInterval)
{
    public static readonly TimeSpan WindowSize = TimeSpan.FromMinutes(1);
    public static readonly TimeSpan Advance = TimeSpan.FromSeconds(20);
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);
    public static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(10);

    /// <summary>The second input of a join.</summary>
    public static string Other(string name) => $"{name}-other";

    public string Output(string name) => $"{Application}-{name}";

    /// <summary>The result depends on the order of the values, so it also shows a record that is processed too early or too late.</summary>
    public static long Fold(long state, string value) => ((state * 31) + long.Parse(value)) % 1_000_000_007;

    public static string Pair(string? left, string? right) => $"{left}+{right}";
}
