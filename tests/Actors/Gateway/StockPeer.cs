using ActorBroker.Messages;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Actors.Gateway;

/// <summary>A program with stock Akka.Remote. Its own address leads nowhere, as behind a NAT.</summary>
public sealed class StockPeer : TestKit
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <param name="hocon">Settings within <c>akka.remote.dot-netty.tcp</c>.</param>
    public StockPeer(int port, string hocon = "", DotNettySslSetup? tls = null, bool hasSerializer = true)
        : base(SetupOf(hocon, tls, hasSerializer), "shop") =>
        Gateway = Sys.ActorSelection($"akka.{(tls is null ? "" : "ssl.")}tcp://actorbroker@localhost:{port}/user/gateway");

    public ActorSelection Gateway { get; }

    public Task<T> AskAsync<T>(Request request) => Gateway.Ask<T>(request, MaxWait);

    /// <summary>Sends a request that must fail with this error.</summary>
    public async Task<GatewayException> RefusedAsync(Request request, GatewayError error)
    {
        var refusal = await Assert.ThrowsAsync<GatewayException>(() => AskAsync<Response>(request));
        Assert.True(refusal.Error == error, $"{refusal.Error}: {refusal.Message}");
        Assert.Equal(request.Id, refusal.RequestId);
        return refusal;
    }

    /// <summary>Subscribes a new actor, and waits for the answer.</summary>
    public (TestProbe Subscriber, Guid Subscription) Subscribe(SubscribeRequest request)
    {
        var subscriber = CreateTestProbe();
        Gateway.Tell(request, subscriber);
        return (subscriber, subscriber.ExpectMsg<Subscribed>(answer => answer.RequestId == request.Id).Subscription);
    }

    private static ActorSystemSetup SetupOf(string hocon, DotNettySslSetup? tls, bool hasSerializer)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loggers = ["Akka.Event.DefaultLogger"]
              loglevel = OFF
              stdout-loglevel = OFF
              actor.provider = remote
              test.single-expect-default = 60s
              remote.retry-gate-closed-for = 50ms
              remote.watch-failure-detector.acceptable-heartbeat-pause = 5s
              remote.dot-netty.tcp {
                hostname = "127.0.0.1"
                port = 0
                public-hostname = "behind.nat.invalid"
                public-port = 8081
                dns-use-ipv6 = false
                enable-ssl = {{(tls is null ? "off" : "on")}}
                {{hocon}}
              }
            }
            """);
        var setup = ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig(hasSerializer ? config.WithFallback(GatewaySerializer.Config) : config));
        return tls is null ? setup : setup.And(tls);
    }
}
