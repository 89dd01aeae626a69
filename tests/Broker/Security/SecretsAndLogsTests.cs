using ActorBroker.Diagnostics;
using ActorBroker.Gateway;
using ActorBroker.Tests.Broker.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.Security;

public sealed class SecretsAndLogsTests
{
    [Fact]
    public async Task Only_the_owner_can_read_the_controller_journal_even_after_its_file_modes_were_changed()
    {
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var data = new TempFolder();
        for (var start = 0; start < 2; start++)
        {
            await (await EmbeddedBroker.StartAsync(new() { DataDirectory = data.Path })).DisposeAsync();
            var files = Directory.GetFiles(Path.Combine(data.Path, "__cluster_metadata"), "*", SearchOption.AllDirectories);
            Assert.NotEmpty(files);
            if (OperatingSystem.IsWindows()) continue; // The files inherit the permissions of the data directory.
            foreach (var file in files) Assert.Equal(owner, File.GetUnixFileMode(file));
            foreach (var file in files) File.SetUnixFileMode(file, owner | UnixFileMode.OtherRead);
        }
    }

    [Fact]
    public void A_name_can_neither_forge_a_line_of_the_log_nor_control_a_terminal()
    {
        using var lines = new LogLines(0);
        using var logging = new LoggerLevels(lines);
        logging.CreateLogger("any").Log(
            LogLevel.Warning, default, "g\e[2J\nwarn\u202E", new FormatException("g\e"), static (name, cause) => $"{name}");
        Assert.True(lines.Has(@"g\u001B[2J\u000Awarn\u202E"));
    }

    [Fact]
    public void The_actor_system_for_clients_logs_one_warning_in_ten_seconds()
    {
        var time = new FakeTimeProvider();
        using var lines = new LogLines(0);
        using var logging = new ThrottledLogging(lines, time);
        string[] texts = ["first", "second", "third"];
        foreach (var text in texts)
        {
            logging.CreateLogger(text).Log(LogLevel.Warning, default, text, null, static (text, _) => text);
            time.Advance(TimeSpan.FromSeconds(6));
        }
        Assert.Equal(["first", "third"], texts.Where(lines.Has));
    }
}
