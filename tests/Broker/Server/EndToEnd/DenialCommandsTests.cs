using System.Text.Json;
using ActorBroker.Amqp;
using ActorBroker.Tests.Broker.Amqp.Listener;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Support;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary><c>acls check</c> and <c>acls denials</c>.</summary>
public sealed class DenialCommandsTests : IAsyncLifetime
{
    private readonly TempFolder _folder = new();
    private EmbeddedBroker _broker = null!; // InitializeAsync sets it.

    public async Task InitializeAsync()
    {
        _broker = await RawAmqp.StartAsync(
            "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT", "sasl.enabled.mechanisms=PLAIN", "sasl.users.admin=secret",
            "sasl.users.alice=secret", "sasl.users.bob=secret", "authorizer.class.name=acls", "super.users=User:admin");
        foreach (var user in new[] { "admin", "alice", "bob" })
            await File.WriteAllLinesAsync(
                Path.Combine(_folder.Path, user),
                ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", $"sasl.username={user}", "sasl.password=secret"]);
    }

    public async Task DisposeAsync()
    {
        await _broker.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Repeated_denials_have_one_entry_whose_fix_works()
    {
        await RunAsync("admin", "topics create orders");
        await RunAsync("alice", "topics list"); // Listings omit topics silently.
        Assert.Empty(await DenialsAsync("admin"));
        await RunAsync("alice", "configs alter topic orders --add retention.ms=1", exit: 1);
        await RunAsync("alice", "configs alter topic orders --add retention.ms=1", exit: 1);

        Assert.Empty(await DenialsAsync("alice")); // She may not describe the topic, and might have known only its id.
        var denial = Assert.Single(await DenialsAsync("admin"));
        string[] fields = ["broker", "principal", "host", "operation", "resourceType", "name", "count", "allowedNow"];
        Assert.Equal("0 User:alice 127.0.0.1 AlterConfigs Topic orders 2 False", string.Join(' ', fields.Select(denial.GetProperty)));
        Assert.Equal(TimeSpan.Zero, denial.GetProperty("time").GetDateTimeOffset().Offset);
        Assert.Equal("acls add --allow-principal User:alice --operation AlterConfigs --topic orders", FixOf(denial));

        await RunAsync("admin", FixOf(denial));
        await RunAsync("alice", "configs alter topic orders --add retention.ms=1");
        Assert.True(Assert.Single(await DenialsAsync("admin")).GetProperty("allowedNow").GetBoolean());
    }

    [Fact]
    public async Task A_denial_over_amqp_is_listed_too()
    {
        await RunAsync("admin", "acls add --allow-principal User:alice --operation Describe --topic *");
        var factory = new ConnectionFactory { Uri = _broker.AmqpUri(), UserName = "alice", Password = "secret" };
        await using var connection = await factory.CreateConnectionAsync();
        var channel = await connection.CreateChannelAsync();
        await Assert.ThrowsAsync<OperationInterruptedException>(() => channel.QueueDeclareAsync("jobs", true, false, false));
        Assert.Equal("Create", Assert.Single(await DenialsAsync("alice")).GetProperty("operation").GetString());
    }

    [Fact]
    public async Task Other_users_need_the_describe_permission_on_the_cluster()
    {
        await RunAsync("bob", "configs alter group secret --add group.assignment=client", exit: 1);
        Assert.Empty(await DenialsAsync("alice"));
        await RunAsync("alice", "acls denials --principal User:bob", exit: 1);
        await RunAsync("alice", "acls check --principal User:bob --operation Read --group secret", exit: 1);
        await RunAsync("alice", "acls check --principal User:alice --operation Read --group secret");

        await RunAsync("admin", FixOf(Assert.Single(await DenialsAsync("alice"))));
        Assert.Equal(["User:alice", "User:bob"], (await DenialsAsync("alice")).Select(each => each.GetProperty("principal").GetString()));
        await RunAsync("alice", "acls check --principal User:bob --operation Read --group secret");
    }

    [Theory]
    [InlineData("--topic=orders")]
    [InlineData("--group=--cluster")]
    [InlineData("--transactional-id=@file")]
    [InlineData("--cluster")]
    public async Task The_fixes_of_a_check_remove_the_deny_and_add_the_allow(string resource)
    {
        var check = $"acls check --principal User:alice --operation Describe --host 10.0.0.1 {resource} --json";
        await RunAsync("admin", $"acls add --deny-principal User:* --deny-host 10.0.0.1 {resource}");
        foreach (var verb in new[] { "acls remove", "acls add" })
        {
            var denied = (await RunAsync("admin", check)).Json;
            Assert.False(denied.GetProperty("allowed").GetBoolean());
            Assert.StartsWith(verb, FixOf(denied), StringComparison.Ordinal);
            await RunAsync("admin", FixOf(denied));
        }
        var allowed = (await RunAsync("admin", check)).Json;
        Assert.Equal((true, JsonValueKind.Null), (allowed.GetProperty("allowed").GetBoolean(), allowed.GetProperty("fix").ValueKind));
        Assert.Single((await RunAsync("admin", "acls list --json")).Json.EnumerateArray());
    }

    [Theory]
    [InlineData("--operation Read", 2, "exactly one resource")]
    [InlineData("--operation All --topic t", 1, "a single operation")]
    [InlineData("--operation Read --topic t --principal alice", 1, "Expected User:NAME")]
    [InlineData("--operation Read --topic t --host example.com", 1, "Expected an IP address")]
    public async Task An_invalid_check_is_rejected(string flags, int exit, string message) =>
        Assert.Contains(message, (await RunAsync("admin", $"acls check {flags}", exit)).Error, StringComparison.Ordinal);

    private static string FixOf(JsonElement result) => string.Join(' ', result.GetProperty("fix").EnumerateArray());

    private async Task<List<JsonElement>> DenialsAsync(string user) =>
        [.. (await RunAsync(user, "acls denials --json")).Json.EnumerateArray()];

    private async Task<TestIo> RunAsync(string user, string line, int exit = 0)
    {
        var (actual, io) = await TestIo.RunAsync(
            "",
            [.. TestIo.Split(line), "--bootstrap-server", _broker.BootstrapServers, "--command-config", Path.Combine(_folder.Path, user)]);
        Assert.True(actual == exit, $"{line}: {io.Error}");
        return io;
    }
}
