using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorBroker.Hosting;

/// <summary>Refuses messages without a bound serializer. In reference.conf it replaces Akka's JSON serializer, which is slow and loads any
/// .NET type that a received message names.</summary>
internal sealed class UnboundSerializer : Serializer
{
    /// <param name="system">The actor system.</param>
    /// <param name="settings">Akka passes the settings of the JSON serializer. They are not used.</param>
    public UnboundSerializer(ExtendedActorSystem system, Config settings) : base(system) => _ = settings;

    /// <summary>The identifier of the JSON serializer that this serializer replaces.</summary>
    public override int Identifier => 1;

    public override bool IncludeManifest => false;

    /// <exception cref="SerializationException">It is always thrown.</exception>
    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"{obj.GetType()} has no bound serializer (akka.actor.serialization-bindings).");

    /// <exception cref="SerializationException">It is always thrown.</exception>
    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException("JSON messages are not accepted.");
}
