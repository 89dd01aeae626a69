using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorBroker.TestKit;

/// <summary>Topics and workers report errors by <see cref="Status.Failure"/>, which Akka's JSON serializer can't read. So
/// <c>akka.actor.serialize-messages = on</c> would drop them. This serializer passes them by reference, within the process.</summary>
internal sealed class FailureSerializer(ExtendedActorSystem system) : Serializer(system)
{
    private static readonly ConcurrentDictionary<Guid, object> InTransit = new();

    public override int Identifier => 9290;

    public override bool IncludeManifest => false;

    /// <summary>Binds the serializer if the system serializes all messages.</summary>
    public static void AddTo(ActorSystem system)
    {
        if (!system.Settings.SerializeAllMessages) return;
        system.Settings.InjectTopLevelFallback(ConfigurationFactory.ParseString("""
            akka.actor.serializers.actorbroker-test-failures = "ActorBroker.TestKit.FailureSerializer, ActorBroker.TestKit"
            akka.actor.serialization-bindings { "Akka.Actor.Status+Failure, Akka" = actorbroker-test-failures }
            """));
    }

    public override byte[] ToBinary(object obj)
    {
        var id = Guid.NewGuid();
        InTransit[id] = obj;
        return id.ToByteArray();
    }

    public override object FromBinary(byte[] bytes, Type type) => InTransit.TryRemove(new Guid(bytes), out var failure)
        ? failure
        : new Status.Failure(new InvalidOperationException(
            "An actor in another process failed. Its exception is not available to the test."));
}
