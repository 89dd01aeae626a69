using System.Net;
using ActorBroker.Hosting;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>A broker whose host name can't be resolved for a while, or moves to another address.</summary>
public sealed class OwnAddressTests
{
    private static readonly (string, string)[] BindsHostName =
        [("akka.remote.dot-netty.tcp.hostname", "localhost"), ("akka.remote.dot-netty.tcp.public-hostname", "\"127.0.0.1\"")];

    private volatile IPAddress[] _addresses = [];

    [Fact]
    public async Task A_broker_waits_until_its_host_name_resolves_to_its_machine()
    {
        await using var cluster = new BrokerCluster(1, voters: 1, BindsHostName) { ResolveOwnHost = _ => Task.FromResult(_addresses) };
        var start = cluster.StartOneAsync(1);
        await cluster.LogOf(1).UntilAsync("Host name 'localhost' does not resolve");
        Assert.False(start.IsCompleted);
        _addresses = [IPAddress.Loopback];
        await start.WaitAsync(BrokerCluster.MaxWait);
    }

    [Fact]
    public async Task A_broker_without_a_controller_binds_again_when_its_address_changes()
    {
        var lookups = 0;
        await using var cluster = new BrokerCluster(2, voters: 2, BindsHostName)
        {
            ResolveOwnHost = _ => Task.FromResult<IPAddress[]>([IPAddress.Parse(lookups++ == 0 ? "192.0.2.1" : "127.0.0.1")]),
        };
        var start = cluster.StartOneAsync(1);
        await cluster.LogOf(1).UntilAsync("its host name 'localhost' now resolves to 127.0.0.1");
        await Task.WhenAll(start, cluster.StartOneAsync(2)).WaitAsync(BrokerCluster.MaxWait);
    }

    [Fact]
    public async Task Only_addresses_of_this_machine_count()
    {
        Assert.Equal([IPAddress.Loopback], await OwnAddresses.ResolveAsync("127.0.0.1"));
        Assert.Empty(await OwnAddresses.ResolveAsync("192.0.2.1"));
    }
}
