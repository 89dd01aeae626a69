using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Installs and runs the artifacts that ops/publish.sh builds. Run these tests with <c>.ci/long release</c>.</summary>
[Trait("Category", "Release")]
public sealed class ReleaseTests : IDisposable
{
    private static readonly string Tutorial = Repository.PathOf("docs", "tutorials", "first-broker.md");
    private static readonly string Version =
        XDocument.Load(Repository.PathOf("Directory.Build.props")).Descendants("Version").Single().Value;

    private readonly TempFolder _folder = new();

    private static string Dist => Environment.GetEnvironmentVariable("ACTORBROKER_DIST")
        ?? throw new InvalidOperationException("ACTORBROKER_DIST is not set. Run these tests with '.ci/long release'.");

    private static string Packages => Path.Combine(Dist, "packages");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_first_tutorial_runs_from_the_Linux_archive()
    {
        var installed = await ExtractAsync("linux-x64");
        await ShownCommandsTests.FollowAsync(Tutorial, Path.Combine(installed, "actorbroker"), Path.Combine(installed, "bin"));
    }

    [Fact]
    public async Task The_first_tutorial_runs_from_the_tool_package()
    {
        // An empty cache prevents NuGet from reusing an earlier build of the same version.
        await ChildProcess.RunAsync(
            "dotnet",
            ["tool", "install", "ActorBroker.Server", "--version", Version, "--tool-path", _folder["tool"], "--source", Packages],
            environment: new Dictionary<string, string> { ["NUGET_PACKAGES"] = _folder["cache"] });
        Assert.NotEmpty(Directory.GetFiles(_folder["tool"], "THIRD-PARTY-NOTICES.txt", SearchOption.AllDirectories));
        await ShownCommandsTests.FollowAsync(Tutorial, _folder["tool/actorbroker"], _folder["tool"]);
    }

    [Fact]
    public async Task The_arm64_broker_stores_and_returns_a_record_under_emulation()
    {
        var executable = Path.Combine(await ExtractAsync("linux-arm64"), "actorbroker");
        // With write-xor-execute, .NET patches its code through a second mapping. Under QEMU, that crashes about one run in ten.
        string[] emulator = ["env", "DOTNET_EnableWriteXorExecute=0", "qemu-aarch64"];
        await using var broker = await BrokerProcess.StartAsync(_folder["data"], $"127.0.0.1:{Ports.Free()}", "", [], emulator, executable);
        string[] topic = ["-b", broker.Bootstrap, "-t", "greetings", "-m", "120"];
        try
        {
            await ChildProcess.RunAsync("kcat", ["-P", .. topic], ["hello"]);
            Assert.Equal(["hello"], await ChildProcess.RunAsync("kcat", ["-C", "-c", "1", .. topic]));
        }
        catch (ProcessFailedException e)
        {
            Assert.Fail($"{e.Message}\nThe broker's log:\n{broker.Log}");
        }
        Assert.Equal(0, await broker.StopAsync());
    }

    [Fact]
    public async Task Every_artifact_has_a_valid_checksum()
    {
        var verified = await ChildProcess.RunAsync("env", ["-C", Dist, "LC_ALL=C", "sha256sum", "--check", "SHA256SUMS"]);
        var artifacts = Directory.GetFiles(Dist, "actorbroker-*").Concat(Directory.GetFiles(Packages));
        Assert.Equal(artifacts.Select(file => $"{Path.GetRelativePath(Dist, file)}: OK").Order(), verified.Order());
    }

    [Fact]
    public void Every_package_has_a_symbol_package()
    {
        var packages = Directory.GetFiles(Packages, "*.nupkg");
        Assert.Contains(Path.Combine(Packages, $"ActorBroker.Client.{Version}.nupkg"), packages);
        foreach (var package in packages)
        {
            using var symbols = ZipFile.OpenRead(Path.ChangeExtension(package, "snupkg"));
            Assert.Contains(symbols.Entries, entry => Path.GetExtension(entry.Name) == ".pdb");
        }
    }

    [Theory]
    [InlineData("linux-x64", "actorbroker")]
    [InlineData("linux-arm64", "actorbroker")]
    [InlineData("win-x64", "actorbroker.exe")]
    [InlineData("win-arm64", "actorbroker.exe")]
    [InlineData("osx-x64", "actorbroker")]
    [InlineData("osx-arm64", "actorbroker")]
    public async Task Each_archive_contains_the_broker_and_a_notice_for_every_component(string platform, string executable)
    {
        var installed = await ExtractAsync(platform);
        string[] files = [executable, "LICENSE", "hocon/standalone.conf"];
        Assert.All(files, file => Assert.True(File.Exists(Path.Combine(installed, file))));

        var sbom = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Dist, $"actorbroker-{Version}-{platform}.cdx.json")))!;
        var versions = sbom["components"]!.AsArray().ToDictionary(each => $"{each!["name"]}", each => $"{each!["version"]}");
        Assert.Contains("Akka", versions);
        Assert.Contains($"Microsoft.NETCore.App.Runtime.{platform}", versions);
        var uPlot = Repository.PathOf("src", "ActorBroker.Server", "Web", "Dashboard", "assets", "vendor", "uPlot.iife.min.js");
        Assert.Contains($"(v{versions["uPlot"]})", await File.ReadAllTextAsync(uPlot), StringComparison.Ordinal);

        var notices = await File.ReadAllTextAsync(Path.Combine(installed, "THIRD-PARTY-NOTICES.txt"));
        Assert.All(versions, each => Assert.Contains($"= {each.Key} {each.Value} (", notices, StringComparison.Ordinal));
        Assert.Contains("Permission is hereby granted", notices, StringComparison.Ordinal);
    }

    private async Task<string> ExtractAsync(string platform)
    {
        var name = $"actorbroker-{Version}-{platform}";
        if (platform.StartsWith("win-", StringComparison.Ordinal))
            await ZipFile.ExtractToDirectoryAsync(Path.Combine(Dist, $"{name}.zip"), _folder.FullName);
        else
            await ChildProcess.RunAsync("tar", ["-xzf", Path.Combine(Dist, $"{name}.tar.gz"), "-C", _folder.FullName]);
        return _folder[name];
    }
}
