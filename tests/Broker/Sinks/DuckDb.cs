using System.Diagnostics;

namespace ActorBroker.Tests.Broker.Sinks;

/// <summary>An independent reader of the files that sinks write.</summary>
internal sealed class DuckDb(string path)
{
    /// <summary>Skips the test unless DuckDB is on the path, as it is in CI.</summary>
    public static DuckDb Find()
    {
        var path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "duckdb")).FirstOrDefault(File.Exists);
        Skip.If(path is null, "duckdb is not installed");
        return new(path);
    }

    public async Task<string[]> QueryAsync(string sql)
    {
        using var process = Process.Start(new ProcessStartInfo(path, ["-list", "-noheader", "-nullvalue", "NULL", "-c", sql])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        Assert.True(texts[1].Length == 0, texts[1]);
        return texts[0].Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
