using System.Net;
using System.Net.Sockets;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Security;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.Security;

public sealed class TokenCheckTests
{
    /// <summary>After a restart of the broker, all clients log in at once.</summary>
    [Fact]
    public async Task All_clients_wait_for_the_first_keys()
    {
        using var provider = new TcpListener(IPAddress.Loopback, 0);
        provider.Start();
        var check = new TokenCheck(
            new(new Uri($"http://{provider.LocalEndpoint}/"), TimeSpan.FromHours(1), [], null, "sub", TimeSpan.Zero), TimeProvider.System,
            NullLogger.Instance);
        var first = check.PrepareAsync().AsTask();
        using var request = await provider.AcceptTcpClientAsync();
        var second = check.PrepareAsync().AsTask();
        Assert.False(second.IsCompleted);
        await request.GetStream().WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 11\r\n\r\n{\"keys\":[]}"u8.ToArray());
        await Task.WhenAll(first, second);
    }

    [Theory]
    [InlineData("", null, true)]
    [InlineData("", "canteen", false)]
    [InlineData("broker", "broker", true)]
    [InlineData("broker", "broker/", false)]
    [InlineData("broker", null, false)]
    public async Task A_token_must_be_for_this_broker(string expected, string? audience, bool isAccepted)
    {
        using var provider = new IdentityProvider();
        var check = CheckOf(provider, expected, TimeProvider.System);
        await check.PrepareAsync();
        Assert.Equal(isAccepted, check.Check(provider.Token(audience)) is SaslStep.Accepted);
    }

    [Fact]
    public async Task An_error_of_the_provider_leaves_the_known_keys_and_a_new_key_with_the_same_id_replaces_them()
    {
        using IdentityProvider provider = new(), renewed = new();
        var time = new FakeTimeProvider();
        var check = CheckOf(provider, "broker", time);
        await check.PrepareAsync();
        await PublishAsync("""{"error": "realm not ready"}""");
        Assert.IsType<SaslStep.Accepted>(check.Check(provider.Token()));
        await PublishAsync(await File.ReadAllTextAsync(renewed.KeyFile));
        Assert.IsType<SaslStep.Accepted>(check.Check(renewed.Token()));

        async Task PublishAsync(string keys)
        {
            await File.WriteAllTextAsync(provider.KeyFile, keys);
            Assert.IsType<SaslStep.Refused>(check.Check(renewed.Token()));
            time.Advance(TimeSpan.FromSeconds(11));
            await check.PrepareAsync();
        }
    }

    private static TokenCheck CheckOf(IdentityProvider provider, string audience, TimeProvider time) => new(
        new(new Uri(provider.KeyFile), TimeSpan.FromHours(1), audience.Length == 0 ? [] : [audience], null, "sub", TimeSpan.Zero),
        time, NullLogger.Instance);
}
