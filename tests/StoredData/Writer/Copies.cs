#if SINCE_9
namespace ActorBroker.Tests.StoredData.Writer;

/// <summary>Writes a schema, a paused mirror, and a backup of everything.</summary>
internal static class Copies
{
    public static async Task WriteAsync(Brokers brokers, string executable, string root)
    {
        var scratch = Directory.CreateTempSubdirectory().FullName;
        var schema = Path.Combine(scratch, "order.avsc");
        await File.WriteAllTextAsync(schema, """{"type":"record","name":"Order","fields":[{"name":"price","type":"long"}]}""");
        await brokers.RunAllAsync(
            $"schemas register validated-value {schema}",
            "schemas config validated-value --compatibility FULL",
            "topics create validated --config value.schema.validation=id");

        using (var source = await Brokers.StartAsync(executable, scratch, count: 1))
        {
            await Topics.CreateAsync(source, "mirrored");
            await Topics.ProduceAsync(source, "mirrored", ("k", "copied"));
            await brokers.RunAllAsync($"mirror create standby --from {source.Address} --topics mirrored");
            await brokers.UntilAsync(["consume", "mirrored", "--from-beginning", "--timeout-ms", "2000"], read => read.Contains("copied"));
            await brokers.RunAllAsync("mirror pause standby");
            await source.StopAsync(kill: false);
        }
        Directory.Delete(scratch, recursive: true);

        await brokers.RunAllAsync($"backup create main --to file://{root}/backup/main --interval-ms 2000", "backup status main --wait");
    }
}
#endif
