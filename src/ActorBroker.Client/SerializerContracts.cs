using System.Text.Json;

namespace ActorBroker.Client;

/// <summary>A <see cref="JsonSerializer{T}"/> without its type, for code that describes what it writes.</summary>
internal interface IJsonSerializer
{
    JsonSerializerOptions Options { get; }
}

/// <summary>A <see cref="MessageTypes{T}"/> without its type, for code that describes what it writes.</summary>
internal interface IMessageTypes
{
    /// <summary>Each stored name, with its type and the serializer of that type. The empty name stands for all other
    /// records.</summary>
    IEnumerable<(string Name, Type Type, object Serializer)> Types { get; }
}
