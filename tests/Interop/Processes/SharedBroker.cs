namespace ActorBroker.Tests.Interop.Processes;

/// <summary>A broker that all tests of a class share. Each test uses its own topics and groups.</summary>
public class SharedBroker : IAsyncLifetime
{
    private readonly TempFolder _folder = new();
    private BrokerProcess? _broker;

    public string Bootstrap => _broker!.Bootstrap;

    public string Log => _broker!.Log;

    /// <summary>Starts the broker. Members with the protocol of KIP-848 soon notice a rebalance.</summary>
    public virtual async Task InitializeAsync() => _broker = await BrokerProcess.StartAsync(
        _folder["data"], "group.consumer.assignment.interval.ms=200",
        "group.consumer.min.heartbeat.interval.ms=100", "group.consumer.heartbeat.interval.ms=500");

    public async Task DisposeAsync()
    {
        if (_broker is not null) await _broker.DisposeAsync();
        _folder.Dispose();
    }
}
