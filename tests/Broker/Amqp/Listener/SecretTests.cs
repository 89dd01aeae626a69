using System.Text;
using ActorBroker.Amqp;
using ActorBroker.Hosting;
using Microsoft.Extensions.Time.Testing;
using RabbitMQ.Client;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Tests.Broker.Amqp.Listener.RawAmqp;

namespace ActorBroker.Tests.Broker.Amqp.Listener;

/// <summary>OAuth tokens as passwords, and <c>connection.update-secret</c>.</summary>
public sealed class SecretTests : IDisposable
{
    private readonly IdentityProvider _provider = new();

    public void Dispose() => _provider.Dispose();

    [Fact]
    public async Task A_connection_ends_with_its_token_unless_the_client_renews_it()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var environment = BrokerEnvironment.Real(new FaultyFileSystem(TimeProvider.System));
        await using var broker = await EmbeddedBroker.StartAsync(
            WithTokens().Load(), environment with { AmqpListener = AmqpListener.Bind, ClientTime = time });
        var token = _provider.Token(seconds: 30);
        await using var renewed = await new ConnectionFactory
        {
            Uri = broker.AmqpUri(),
            UserName = "",
            Password = token,
            AutomaticRecoveryEnabled = false,
        }.CreateConnectionAsync();
        // The client does not wait for connection.open-ok, and would take it for the reply to its next method on channel 0.
        await using var first = await renewed.CreateChannelAsync();
        await renewed.UpdateSecretAsync(_provider.Token(seconds: 600), "refresh");
        using var expiring = await OpenAsync(broker, Opening(Login("ignored", token)));
        time.Advance(DateTimeOffset.UtcNow.AddSeconds(35) - time.GetUtcNow());
        Assert.Equal(320, (await expiring.NextAsync<ConnectionClose>()).Code);
        await expiring.SendAsync(Encode(new ConnectionCloseOk(), 0));
        await using var channel = await renewed.CreateChannelAsync();
        Assert.True(channel.IsOpen);
    }

    [Fact]
    public async Task A_secret_must_be_valid_and_belong_to_the_same_user()
    {
        await using var broker = await EmbeddedBroker.StartAsync(WithTokens("sasl.users.bob=secret", "connections.max.reauth.ms=600000"));
        var valid = _provider.Token(seconds: 600);
        var foreign = _provider.Token("another audience");
        (int Code, string User, string Password, string Secret)[] cases =
        [
            (403, "guest", "guest", ""), (403, "alice", foreign, valid), (200, "alice", valid, valid), (530, "alice", valid, foreign),
            (530, "alice", valid, _provider.Token(seconds: -60)), (530, "bob", "secret", valid), (530, "bob", "secret", "wrong"),
            (200, "bob", "secret", "secret"),
        ];
        foreach (var (index, (code, user, password, secret)) in cases.Index())
        {
            var update = Encode(new ConnectionUpdateSecret(Encoding.UTF8.GetBytes(secret)), 0);
            using var client = await ConnectAsync(broker, [.. Opening(Login(user, password)), .. update]);
            Assert.Equal((index, code), (index, await client.OutcomeAsync()));
        }
    }

    [Fact]
    public async Task A_connection_that_never_expires_accepts_any_secret()
    {
        await using var broker = await StartAsync();
        using var client = await OpenAsync(broker);
        await client.CallAsync<ConnectionUpdateSecretOk>(new ConnectionUpdateSecret([1]), 0);
        Assert.Equal(200, await client.OutcomeAsync());
    }

    private EmbeddedBrokerOptions WithTokens(params string[] configs) => Options(
        [.. _provider.BrokerConfigs.Where(each => each.Key != "listeners").Select(each => $"{each.Key}={each.Value}"), .. configs]);
}
