using System.Diagnostics;
using System.Text;

namespace ActorBroker.Tests.Interop.Packages;

/// <summary>A folder outside of the repository, for projects that use only the packages of this build.</summary>
internal sealed class Feed : IDisposable
{
    private const string Tool = "ActorBroker.Server.";

    /// <summary>The packages.</summary>
    public static string Source { get; } = Path.Combine(AppContext.BaseDirectory, "feed");

    public static string Version { get; } =
        Path.GetFileNameWithoutExtension(Assert.Single(Directory.GetFiles(Source, $"{Tool}*.nupkg")))[Tool.Length..];

    public string Folder { get; } = Directory.CreateTempSubdirectory("actorbroker-").FullName;

    public string PathOf(string name) => Path.Combine(Folder, name);

    public void Write(string name, string text) => File.WriteAllText(PathOf(name), text);

    /// <summary>Runs a command that must succeed.</summary>
    /// <returns>Its standard output.</returns>
    public async Task<string> RunAsync(string command, string arguments, string input = "")
    {
        using var process = Start(command, arguments);
        var errors = process.StandardError.ReadToEndAsync();
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{command} {arguments}: {process.ExitCode}\n{output}\n{await errors}");
        return output;
    }

    public Process Start(string command, string arguments) => Process.Start(new ProcessStartInfo(command, arguments)
    {
        WorkingDirectory = Folder,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
        StandardOutputEncoding = Encoding.UTF8,
        // The packages of this build are not installed for the user.
        Environment = { ["NUGET_PACKAGES"] = PathOf("packages"), ["DOTNET_NOLOGO"] = "1", ["MSBUILDDISABLENODEREUSE"] = "1" },
    })!;

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
