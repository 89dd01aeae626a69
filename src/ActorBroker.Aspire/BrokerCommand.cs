using System.Diagnostics;

namespace Aspire.Hosting;

/// <summary>Finds and runs the executable <c>actorbroker</c>.</summary>
internal static class BrokerCommand
{
    public const string Name = "actorbroker";

    /// <param name="path">The executable, or null to search the PATH and the user's .NET tools.</param>
    /// <param name="directory">The directory at which a relative path starts.</param>
    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    public static string Find(string? path, string directory)
    {
        var file = OperatingSystem.IsWindows() ? $"{Name}.exe" : Name;
        var tools = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dotnet", "tools");
        var candidates = path is not null
            ? [path]
            : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
                .Append(tools).Select(folder => Path.Combine(folder, file));
        return candidates.Select(candidate => Path.GetFullPath(candidate, directory)).FirstOrDefault(File.Exists)
            ?? throw new FileNotFoundException(
                $"Could not find '{path ?? file}'. Install it with `dotnet tool install --global ActorBroker.Server`, or pass its path to "
                + "AddActorBroker.");
    }

    /// <exception cref="DistributedApplicationException">The command has failed. The message has its error.</exception>
    public static async Task RunAsync(string executable, string[] arguments, CancellationToken cancellation)
    {
        using var process = Process.Start(
            new ProcessStartInfo(executable, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        using var stop = cancellation.Register(process.Kill);
        var output = await Task.WhenAll(
            process.StandardError.ReadToEndAsync(cancellation), process.StandardOutput.ReadToEndAsync(cancellation))
            .ConfigureAwait(false);
        await process.WaitForExitAsync(cancellation).ConfigureAwait(false);
        if (process.ExitCode != 0)
            throw new DistributedApplicationException($"{Name} {string.Join(' ', arguments)}: {string.Concat(output).Trim()}");
    }
}
