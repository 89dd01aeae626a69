using ActorBroker.Client;
using Akka.Hosting;

namespace ActorBroker.TestKit;

/// <summary>Connects a program with Akka.Hosting to a <see cref="TestBroker"/>.</summary>
public static class TestBrokerExtensions
{
    /// <summary>Takes the place of <c>WithActorBroker</c> in a test. Stop the host before the broker.</summary>
    /// <param name="settings">The configs of the program's client, or null for their defaults.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithTestBroker(
        this AkkaConfigurationBuilder builder, TestBroker broker, ClientSettings? settings = null) =>
        builder.StartActors((system, _) => FailureSerializer.AddTo(system)).WithActorBroker(broker.BootstrapServers, settings);
}
