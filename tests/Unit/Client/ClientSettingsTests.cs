using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using Akka.Configuration;

namespace ActorBroker.Tests.Unit.Client;

public sealed class ClientSettingsTests
{
    [Fact]
    public void The_client_reads_each_key_of_client_conf()
    {
        var sources = new[] { "src/ActorBroker.Client", "src/ActorBroker.Client.StoreAndForward", "src/ActorBroker.Protocol/Tls" }
            .SelectMany(folder => Directory.GetFiles(Repository.PathOf(folder), "*.cs", SearchOption.AllDirectories))
            .Where(file => Path.GetFileName(file) != "ClientKeys.cs").Select(File.ReadAllText).ToArray();
        Assert.Empty(ClientKeys.Defaults.Keys.Where(key => !Array.Exists(sources, text => text.Contains($"\"{key}\""))));
    }

    [Fact]
    public void Each_key_of_client_conf_has_a_comment_and_the_value_that_Akka_reads()
    {
        var file = Repository.PathOf("hocon/client.conf");
        var config = ConfigurationFactory.ParseString(File.ReadAllText(file)).GetConfig(ClientKeys.Section);
        var lines = File.ReadAllLines(file);
        foreach (var (key, value) in ClientKeys.Defaults)
        {
            Assert.Equal(value, config.GetString(key));
            var line = Array.FindIndex(lines, l => l.TrimStart().StartsWith($"{key} = ", StringComparison.Ordinal));
            Assert.StartsWith("#", lines[line - 1].TrimStart());
        }
    }

    [Theory]
    [InlineData("linger.mss", "5", "Unknown setting 'linger.mss'. Did you mean linger.ms?")]
    [InlineData("linger.ms", "soon", "Invalid value 'soon' for 'linger.ms'. Expected a number from 0 to 2147483647.")]
    [InlineData("linger.ms", "-1", "Invalid value '-1' for 'linger.ms'. Expected a number from 0 to 2147483647.")]
    [InlineData("auto.offset.reset", "middle",
        "Invalid value 'middle' for 'auto.offset.reset'. Expected one of latest, earliest, none, largest, smallest, end, beginning, "
        + "error.")]
    [InlineData("bootstrap.servers", "a b", "Invalid value 'a b' for 'bootstrap.servers'. Expected a comma-separated list of HOST:PORT.")]
    [InlineData("sasl.kerberos.service.name", "k",
        "'sasl.kerberos.service.name' configures an authentication option, which ActorBroker does not support yet.")]
    [InlineData("security.protocol", "SASL_PLAINTEXT",
        "SASL authentication requires either sasl.username and sasl.password, or sasl.jaas.config.")]
    [InlineData("security.protocol", "TLS",
        "Invalid value 'TLS' for 'security.protocol'. Expected one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL.")]
    public void An_error_names_the_key_the_value_and_what_is_allowed(string key, string value, string message)
    {
        var error = Assert.Throws<ClientConfigException>(() =>
        {
            var settings = new ClientSettings { [key] = value };
            _ = (new ClientOptions(settings), new ProducerOptions(settings), new ConsumerOptions(settings));
        });
        Assert.Equal(message, error.Message);
    }

    [Fact]
    public void A_producer_is_idempotent_unless_acks_or_the_config_forbid_it()
    {
        Assert.True(new ProducerOptions().Idempotent);
        Assert.False(new ProducerOptions(new() { ["acks"] = "1" }).Idempotent);
        Assert.False(new ProducerOptions(new() { ["enable.idempotence"] = "false" }).Idempotent);
        Assert.Throws<ClientConfigException>(() => new ProducerOptions(new() { ["acks"] = "1", ["enable.idempotence"] = "true" }));
    }

    [Theory]
    [InlineData("key.serializer", "org.apache.kafka.common.serialization.StringSerializer")]
    [InlineData("max.poll.records", "100")]
    [InlineData("client.rack", "a")]
    [InlineData("compression.zstd.level", "3")]
    [InlineData("metadata.recovery.strategy", "rebootstrap")]
    public void Keys_that_only_Kafka_clients_need_have_no_effect(string key, string value) =>
        Assert.Null(new ClientSettings { [key] = value }[key]);

    [Theory]
    [InlineData("queue.buffering.max.ms", "linger.ms")]
    [InlineData("message.max.bytes", "max.request.size")]
    [InlineData("request.required.acks", "acks")]
    [InlineData("fetch.wait.max.ms", "fetch.max.wait.ms")]
    public void The_names_of_librdkafka_work_too(string name, string key) => Assert.Equal("1", new ClientSettings { [name] = "1" }[key]);

    [Fact]
    public void The_settings_of_the_classic_protocol_choose_it()
    {
        Assert.False(new ConsumerOptions().IsClassic);
        Assert.True(
            new ConsumerOptions(new() { ["partition.assignment.strategy"] = "org.apache.kafka.clients.consumer.RangeAssignor" }).IsClassic);
        Assert.Throws<ClientConfigException>(
            () => new ConsumerOptions(new() { ["session.timeout.ms"] = "9000", ["group.protocol"] = "consumer" }));
    }

    [Fact]
    public void A_key_with_several_names_has_one_value()
    {
        var settings = new ClientSettings();
        Assert.Equal("none", settings["compression.codec"]);
        settings["compression.codec"] = "zstd";
        Assert.Equal("zstd", settings["compression.type"]);
    }
}
