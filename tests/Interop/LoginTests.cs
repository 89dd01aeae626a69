using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Each external client logs in by SCRAM.</summary>
public sealed class LoginTests(LoginTests.SecuredBroker broker) : IClassFixture<LoginTests.SecuredBroker>
{
    [SkippableTheory]
    [InlineData("kcat")]
    [InlineData("confluent-kafka")]
    [InlineData("kafka-python")]
    [InlineData("kafkajs")]
    [InlineData("platformatic")]
    public async Task A_client_produces_and_consumes_as_a_user(string name)
    {
        var client = ExternalClient.Named(name).OrSkip();
        var servers = $"alice:secret@{broker.Bootstrap}";
        await client.ProduceAsync(servers, name, [new("k", "a"), new("k", "b")]);
        Assert.Equal(["a", "b"], (await client.ConsumeAsync(servers, name, 2)).Select(record => record.Value));
    }

    public sealed class SecuredBroker : IAsyncLifetime
    {
        private readonly TempFolder _folder = new();
        private BrokerProcess? _broker;

        public string Bootstrap => _broker!.Bootstrap;

        public async Task InitializeAsync()
        {
            var address = $"127.0.0.1:{Ports.Free()}";
            _broker = await BrokerProcess.StartAsync(
                _folder["data"], address, "",
                [$"listeners=SASL_PLAINTEXT://{address}", "sasl.users.alice=secret", "group.initial.rebalance.delay.ms=0"]);
        }

        public async Task DisposeAsync()
        {
            if (_broker is not null) await _broker.DisposeAsync();
            _folder.Dispose();
        }
    }
}
