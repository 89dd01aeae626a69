using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Runs Debian's rsyslog and rsyslog-kafka with the configuration of docs/how-to/log-shippers.md.</summary>
public sealed class RsyslogTests
{
    private const string Rsyslog = "/usr/sbin/rsyslogd";

    [SkippableFact]
    public async Task Messages_arrive_in_order_also_those_of_the_time_when_the_broker_was_down()
    {
        Skip.IfNot(File.Exists(Rsyslog), "rsyslog is not installed");
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartAsync(folder["data"]);
        await ChildProcess.RunAsync(Repository.Broker, ["topics", "create", "logs", "--partitions", "3", "-b", broker.Bootstrap]);

        // Only the input differs from an installed rsyslog: a socket of the test takes the place of /dev/log.
        var shown = File.ReadLines(Repository.Page("log-shippers.md"))
            .SkipWhile(line => line != "```rsyslog").Skip(1).TakeWhile(line => line != "```");
        await File.WriteAllLinesAsync(
            folder["rsyslog.conf"],
            [
                $"""module(load="imuxsock" SysSock.Name="{folder["log"]}")""", """global(internalmsg.severity="emerg")""",
                .. shown.Select(line => line.Replace("127.0.0.1:9092", broker.Bootstrap, StringComparison.Ordinal)),
            ]);
        await using var rsyslog = ChildProcess.Start(Rsyslog, ["-n", "-f", folder["rsyslog.conf"], "-i", folder["pid"]]);
        await UntilAsync(() => File.Exists(folder["log"]));
        using var syslog = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        await syslog.ConnectAsync(new UnixDomainSocketEndPoint(folder["log"]));
        var messages = Enumerable.Range(1, 100).Select(order => $"order \"{order}\" is paid").ToArray();

        await LogAsync(messages[..50]);
        Assert.Equal(messages[..50], await ReadUpToAsync(broker, messages[49]));
        await broker.KillAsync();
        await LogAsync(messages[50..]);
        await broker.StartAgainAsync();
        // When rsyslog notices the outage, it may pass a message to its producer again, which makes a second record of it.
        Assert.Equal(messages, (await ReadUpToAsync(broker, messages[^1])).Distinct());

        async Task LogAsync(string[] texts)
        {
            foreach (var text in texts) await syslog.SendAsync(Encoding.UTF8.GetBytes($"<14>shop: {text}"));
        }
    }

    private static async Task<List<string>> ReadUpToAsync(BrokerProcess broker, string last)
    {
        await using var consumer = ChildProcess.Start(
            Repository.Broker, ["consume", "logs", "--from-beginning", "--json", "--bootstrap-server", broker.Bootstrap]);
        List<string> messages = [];
        while (messages.LastOrDefault() != last && await consumer.NextLineAsync() is { } line) messages.Add(MessageOf(line));
        return messages;
    }

    private static string MessageOf(string line)
    {
        var record = JsonElement.Parse(line);
        var value = JsonElement.Parse(record.GetProperty("value").ToString());
        string Field(string name) => value.GetProperty(name).ToString();
        Assert.Equal((record.GetProperty("key").ToString(), "shop", "info"), (Field("host"), Field("program"), Field("severity")));
        return Field("message").Trim();
    }
}
