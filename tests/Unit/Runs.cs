using FsCheck;

namespace ActorBroker.Tests.Unit;

/// <summary>The cases that FsCheck tries. They are the same in each test run, so that a commit passes or fails by its own changes.
/// <c>ACTORBROKER_PROPERTY_RUNS=20</c> searches for new failures: it tries 20 times as many cases, from a new seed.</summary>
internal static class Runs
{
    public static Config Of(int cases) =>
        CaseCounts.SearchFactor() is { } factor
            ? Config.QuickThrowOnFailure.WithMaxTest(cases * factor)
            : Config.QuickThrowOnFailure.WithMaxTest(cases).WithReplay(seed: 1, gamma: 0x9e3779b97f4a7c15);
}
