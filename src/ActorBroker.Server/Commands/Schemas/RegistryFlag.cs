using System.CommandLine;
using ActorBroker.Client.Connections;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary>The flag that selects a schema registry other than the cluster's own.</summary>
internal sealed class RegistryFlag(CommandIo io, ClusterVerb command)
{
    /// <summary>The environment variable with <c>USER:PASSWORD</c> for the URL.</summary>
    public const string Credentials = "ACTORBROKER_SCHEMA_REGISTRY_AUTH";

    private readonly Flag<string?> _url = command.Flag<string?>(
        "--schema-registry", $"Use this registry instead of the cluster's own; put USER:PASSWORD in the URL or in {Credentials}", "URL");

    public bool IsGiven => _url.IsGiven;

    /// <summary>Adds the flag to a command, and runs the command with the selected registry.</summary>
    /// <param name="run">Returns the <see cref="ExitCode"/>.</param>
    public static Command Runs(CommandIo io, ClusterVerb command, Func<RegistryClient, Output, CancellationToken, Task<int>> run)
    {
        var flag = new RegistryFlag(io, command);
        return command.Runs(async (client, output, cancellation) =>
        {
            using var registry = flag.Connect(client);
            return await run(registry, output, cancellation);
        });
    }

    /// <summary>Runs a command that fails only by an exception.</summary>
    public static Command Runs(CommandIo io, ClusterVerb command, Func<RegistryClient, Output, CancellationToken, Task> run) =>
        Runs(io, command, async (registry, output, cancellation) =>
        {
            await run(registry, output, cancellation);
            return ExitCode.Ok;
        });

    /// <param name="variable">The environment variable with the credentials.</param>
    /// <exception cref="UsageException">The value is not an HTTP URL. The message omits it, because it may contain a password.</exception>
    public static RegistryClient Connect(CommandIo io, Flag<string?> flag, string variable) =>
        Uri.TryCreate(flag.Value, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Query: "", Fragment: "" }
            ? new(new HttpRegistry(
                url, io.Variables.GetValueOrDefault(variable), $"Put USER:PASSWORD in the URL of {flag.Name}, or in {variable}."))
            : throw new UsageException($"{flag.Name}: expected a URL such as http://localhost:8081");

    /// <summary>Makes no request.</summary>
    public RegistryClient Connect(KafkaClient client) => IsGiven ? Connect(io, _url, Credentials) : RegistryClient.Of(client);
}
