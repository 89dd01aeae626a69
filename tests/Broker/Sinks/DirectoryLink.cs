using System.Diagnostics;

namespace ActorBroker.Tests.Broker.Sinks;

/// <summary>A temporary link to a directory. On Windows it is a junction, because creating a symbolic link requires a privilege.</summary>
internal sealed class DirectoryLink(string path) : IDisposable
{
    public static async Task<DirectoryLink> CreateAsync(string path, string target)
    {
        if (OperatingSystem.IsWindows())
        {
            using var command = Process.Start("cmd", ["/c", "mklink", "/j", Paths.Native(path), target]);
            await command.WaitForExitAsync();
        }
        else Directory.CreateSymbolicLink(path, target);
        Assert.NotNull(new DirectoryInfo(path).LinkTarget);
        return new(path);
    }

    public void Dispose() => Directory.Delete(path);
}
