using System.Globalization;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Chaos.Streams;

/// <summary>The process of one instance of the topology in <c>Support/HistoryClient/Counting.cs</c>, which can start again.</summary>
internal sealed class CountingInstance(string bootstrap, string stateDirectory) : IAsyncDisposable
{
    private ChildProcess? _process;
    private string _earlierLogs = "";

    public string Log => _earlierLogs + _process?.Errors;

    public void Start(bool isClassic) => _process = ChildProcess.Start(
        "dotnet",
        [
            Repository.HistoryClient, "count", "--bootstrap", bootstrap, "--state", stateDirectory,
            "--protocol", isClassic ? "classic" : "consumer",
        ]);

    public void Signal(string name) => _process!.Signal(name);

    public async Task KillAsync(bool losesState)
    {
        Assert.False(_process!.HasExited, "An instance has ended by itself.");
        await DisposeAsync();
        if (losesState && Directory.Exists(stateDirectory)) Directory.Delete(stateDirectory, recursive: true);
    }

    public async Task StopAsync()
    {
        _process!.Input.Close();
        Assert.Equal(0, await _process.ExitAsync());
        await DisposeAsync();
    }

    /// <returns>For each user the count and the sum of the open windows, or null if a query has timed out.</returns>
    public async Task<(int Count, int Open)[]?> AskAsync(IEnumerable<string> users)
    {
        await _process!.Input.WriteLineAsync(string.Join(' ', users));
        var line = await _process.LineAsync(_ => true);
        if (line.StartsWith("timeout", StringComparison.Ordinal)) return null;
        return [.. line.Split(' ').Select(user => user.Split('/')).Select(parts => (Number(parts[0]), Number(parts[1])))];

        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is null) return;
        await _process.DisposeAsync();
        _earlierLogs = $"{Log}--- The process has ended.\n";
        _process = null;
    }
}
