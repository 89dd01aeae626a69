using System.Collections.Concurrent;
using System.Diagnostics;
using ActorBroker.Core.Configs;
using ActorBroker.Hosting.Options;
using ActorBroker.ObjectStorage;

namespace ActorBroker.Tests.Broker.ObjectStorage;

/// <summary>An object storage server in its own process, which starts with one bucket.</summary>
public abstract class BucketServer : IAsyncLifetime
{
    internal const string Bucket = "lake";

    private readonly ConcurrentQueue<string> _output = [];
    private Process? _process;
    private IBuckets? _buckets;

    internal abstract string Scheme { get; }

    /// <summary>The settings with which a broker connects to the server.</summary>
    internal abstract Dictionary<string, string?> Configs { get; }

    /// <summary>The file that must exist for the server to be installed.</summary>
    protected abstract string Program { get; }

    protected DirectoryInfo Folder { get; } = Directory.CreateTempSubdirectory("actorbroker-buckets-");

    public async Task InitializeAsync()
    {
        if (!File.Exists(Program)) return;
        var start = CommandLine();
        start.WorkingDirectory = Folder.FullName;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _output.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _output.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _buckets = Buckets.Create(OptionsLoader.Load(null, Configs).Settings, TimeProvider.System);
        await CreateBucketAsync(Bucket);
    }

    public virtual async Task DisposeAsync()
    {
        _buckets?.Dispose();
        if (_process is not null)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
            _process.Dispose();
        }
        Folder.Delete(recursive: true);
    }

    /// <param name="path">A bucket, optionally followed by a prefix.</param>
    internal IObjectStore Open(string path)
    {
        Skip.If(_buckets is null, $"{Program} is not installed. .ci/object-stores installs it.");
        return _buckets.Open(BucketUrl.Parse($"{Scheme}://{path}")!);
    }

    /// <summary>Retries until the bucket accepts objects, because a server opens its port before it is ready.</summary>
    internal async Task CreateBucketAsync(string name)
    {
        Exception? failure = null;
        try
        {
            await UntilAsync(async () =>
            {
                Assert.False(_process!.HasExited, $"The server exited: {string.Join('\n', _output)}");
                failure = await Record.ExceptionAsync(async () =>
                {
                    await CreateUnlessExistsAsync(name);
                    // SeaweedFS accepts its first object immediately, and then no more until it has been running for 15 seconds.
                    await Open(name).PutAsync("first", new byte[1], default);
                    await Open(name).PutAsync("second", new byte[1], default);
                });
                return failure is null;
            });
        }
        catch (TimeoutException)
        {
            Assert.Fail($"Bucket '{name}' did not become writable: {failure}\n{string.Join('\n', _output.TakeLast(50))}");
        }
    }

    protected static string InstalledPath(params string[] names) =>
        Path.Combine([Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache", "actorbroker", .. names]);

    protected abstract ProcessStartInfo CommandLine();

    protected abstract Task CreateUnlessExistsAsync(string bucket);
}
