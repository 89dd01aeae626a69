using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;
using static ActorBroker.SchemaRegistry.State.CompatibilityLevel;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>Applies a compatibility level to the versions of a subject.</summary>
internal static class Compatibility
{
    /// <summary>Returns the reasons why a schema can't become the subject's next version.</summary>
    public static List<string> Check(RegistryState state, SchemaCache cache, Candidate candidate, CancellationToken cancellation)
    {
        var level = state.ConfigOf(candidate.Subject).Compatibility!.Value;
        var versions = state.VersionsOf(candidate.Subject, includeDeleted: false).Reverse();
        foreach (var version in level is BackwardTransitive or ForwardTransitive or FullTransitive ? versions : versions.Take(1))
        {
            cancellation.ThrowIfCancellationRequested();
            if (Check(state, cache, candidate, version) is [_, ..] problems) return problems;
        }
        return [];
    }

    /// <summary>Returns the reasons why a schema is incompatible with one version, in the directions that the subject requires.</summary>
    public static List<string> Check(RegistryState state, SchemaCache cache, Candidate candidate, SubjectVersion version)
    {
        var level = state.ConfigOf(candidate.Subject).Compatibility!.Value;
        if (level is None) return [];
        return Check(level, candidate.Parsed, cache.Of(state, state.SchemaOf(version)), $"version {version.Key.Version}");
    }

    /// <summary>Returns the reasons why a new schema is incompatible with an older one.</summary>
    /// <param name="olderName">Names the older schema in the reasons.</param>
    public static List<string> Check(CompatibilityLevel level, ParsedSchema newer, ParsedSchema older, string olderName)
    {
        if (level is None) return [];
        if (newer.Type != older.Type)
            return
            [
                $"The new schema is {RegistryJson.NameOf(newer.Type)}, but {olderName} is {RegistryJson.NameOf(older.Type)}. "
                + "Fix: Use a new subject, or set the subject's compatibility to NONE.",
            ];
        List<string> problems = [];
        if (level is not (Forward or ForwardTransitive))
            problems.AddRange(newer.CheckCanRead(older, SchemaRole.Reader).Select(
                problem => $"The new schema can't read data written with {olderName}. {problem}"));
        if (level is not (Backward or BackwardTransitive))
            problems.AddRange(older.CheckCanRead(newer, SchemaRole.Writer).Select(
                problem => $"Consumers that use {olderName} can't read data written with the new schema. {problem}"));
        return problems;
    }
}
