using ActorBroker.Coordinators;
using ActorBroker.Hosting.Options;
using ActorBroker.Replicas;
using Akka.Configuration;

namespace ActorBroker.Tests.Support;

internal static class TestDispatchers
{
    /// <summary>The settings of the replicas' dispatchers and of the coordinators' journal, for an actor system without a broker.</summary>
    public static Config Config { get; } =
        Of(ReplicaDispatchers.Partition).WithFallback(Of(ReplicaDispatchers.Log)).WithFallback(Of(CoordinatorJournal.Id));

    private static Config Of(string section) => Reference.Document.Akka.GetValue(section)!.AtKey(section);
}
