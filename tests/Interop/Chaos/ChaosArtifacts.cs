namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Saves logs and segments of the brokers, and on disposal the events of the clients, to the folder
/// <c>ACTORBROKER_CHAOS_LOGS</c>, if that is set.</summary>
internal sealed class ChaosArtifacts(Load load) : IAsyncDisposable
{
    private static readonly string? _folder = Environment.GetEnvironmentVariable("ACTORBROKER_CHAOS_LOGS");

    public static void Save(ChaosCluster cluster, string topic)
    {
        if (_folder is null) return;
        Directory.CreateDirectory(_folder);
        foreach (var node in cluster.Nodes)
        {
            File.WriteAllText(Path.Combine(_folder, $"broker-{node.Id}.log"), node.Process.AllLogs);
            foreach (var partition in Directory.GetDirectories(node.Data, $"{topic}-*"))
            {
                var copy = Path.Combine(_folder, $"broker-{node.Id}", Path.GetFileName(partition));
                Directory.CreateDirectory(copy);
                foreach (var file in Directory.GetFiles(partition, "*.log"))
                    File.Copy(file, Path.Combine(copy, Path.GetFileName(file)), overwrite: true);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_folder is null) return;
        Directory.CreateDirectory(_folder);
        foreach (var (client, i) in load.All.Select((client, i) => (client, i)))
        {
            var name = Path.Combine(_folder, $"{i}-{client.Name.Replace(' ', '-')}");
            await File.WriteAllTextAsync(name + ".err", client.Errors);
            await File.WriteAllLinesAsync(name + ".events", client.Events.Select(e => e.ToString()));
        }
    }
}
