using ActorBroker.Messages;
using ActorBroker.Tests.Support.GatewayClient;
using ActorBroker.Tests.Support.HistoryClient;
using Akka.Actor;
using Akka.Configuration;

// The command line and the events are those of tests/Interop/Scripts/history.py.
var options = args.Skip(1).Chunk(2).ToDictionary(pair => pair[0].TrimStart('-'), pair => pair[1]);
var ended = Task.Run(Console.In.ReadToEndAsync); // Console.In has no asynchronous reads.
using var system = ActorSystem.Create("history", ConfigurationFactory.ParseString("""
    akka {
      loglevel = OFF
      stdout-loglevel = OFF
      actor.provider = remote
      remote.retry-gate-closed-for = 1s
      remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    }
    """).WithFallback(GatewaySerializer.Config));
var gateways = Array.ConvertAll(
    options["bootstrap"].Split(','), address => system.ActorSelection($"akka.tcp://actorbroker@{address}/user/gateway"));
if (args[0] == "produce") await new Producing(gateways, options).RunAsync(ended);
else
{
    system.ActorOf(Props.Create(() => new Member(gateways, options["topic"], options["group"])));
    await ended;
}
await system.Terminate();
Events.Print(new { @event = "end", left = 0 });
