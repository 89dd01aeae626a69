namespace ActorBroker.Server.Commands;

/// <summary>Decides which connection profile a command uses.</summary>
/// <remarks>A profile's credentials are sent to other brokers only if <c>--profile</c> is specified explicitly.</remarks>
internal static class ProfileChoice
{
    /// <summary>The environment variable with the profile of commands without <c>--profile</c>.</summary>
    public const string Variable = "ACTORBROKER_PROFILE";

    /// <param name="flag">The value of <c>--profile</c>, or null.</param>
    /// <param name="namesServers">True if the command line, or a file that it names, has the addresses of brokers.</param>
    /// <returns>Null if the command uses no profile.</returns>
    /// <exception cref="UsageException">The profile does not exist, or the variables name two clusters.</exception>
    public static Profile? Of(IReadOnlyDictionary<string, string> variables, string? flag, bool namesServers)
    {
        if (flag is not null) return ProfileStore.Require(variables).Read().Require(flag);
        if (namesServers) return null;
        var hasDefaultServers = variables.GetValueOrDefault(ClusterVerb.DefaultServers) is [_, ..];
        if (variables.GetValueOrDefault(Variable) is [_, ..] name)
        {
            // Either choice could run a destructive command on the wrong cluster.
            if (hasDefaultServers)
                throw new UsageException($"Both {Variable} and {ClusterVerb.DefaultServers} are set. Unset one, or use --profile");
            return ProfileStore.Require(variables).Read().Require(name);
        }

        if (hasDefaultServers) return null;
        return ProfileStore.Find(variables)?.Read() is { Current: { } current } content ? content.Require(current) : null;
    }
}
