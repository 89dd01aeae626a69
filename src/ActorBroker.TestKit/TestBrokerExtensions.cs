using ActorBroker.Client;
using Akka.Hosting;

namespace ActorBroker.TestKit;

/// <summary>Connects an Akka.Hosting application to a <see cref="TestBroker"/>.</summary>
public static class TestBrokerExtensions
{
    /// <summary>Replaces <c>WithActorBroker</c> in a test. Stop the host before the broker.</summary>
    /// <param name="settings">The client settings, or null to use the defaults.</param>
    /// <returns>The same builder, for chaining.</returns>
    public static AkkaConfigurationBuilder WithTestBroker(
        this AkkaConfigurationBuilder builder, TestBroker broker, ClientSettings? settings = null) =>
        builder.StartActors((system, _) => FailureSerializer.AddTo(system)).WithActorBroker(broker.BootstrapServers, settings);
}
