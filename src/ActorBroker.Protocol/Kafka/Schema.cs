namespace ActorBroker.Protocol.Kafka;

#pragma warning disable CS9113 // Only the generator reads the parameters of these attributes.

// ActorBroker.Generators writes Read and Write for the types with one of the first four attributes, which must be partial.
//
// The fields of a record are the parameters of its constructor, and then its properties with `init`, in that order. The type of a field
// decides its encoding: a primitive of WireReader, an enumeration, a string, bytes, a list, or another record. A type with `?` may be
// null on the wire. If a message lacks a field, the field has its declared default, or else its type's None, an empty value or zero.
// A field named ThrottleTimeMs gets the connection's throttle time.
//
// Three ways handle what a declaration can't say: a type with its own Read and Write, a field with [Codec], and the methods
// `T AfterRead(short version)` and `T BeforeWrite(short version)`, which return a checked or changed copy of a record.

/// <summary>Declares a Kafka API. The name of the request, without "Request", becomes the member of <see cref="ApiKey"/>, and
/// <see cref="ApiVersionTable"/> gets the versions.</summary>
/// <param name="key">The number of the API in the header of a request. ActorBroker's own APIs have numbers from 1000 on.</param>
/// <param name="versions">The supported versions, in the notation of Kafka's schemas: <c>0</c> or <c>0-4</c>.</param>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class KafkaRequestAttribute<TResponse>(short key, string versions) : Attribute
{
    /// <summary>The versions with compact lengths and tagged fields (KIP-482), such as <c>4+</c>. By default there are none.</summary>
    public string? Flexible { get; set; }

    /// <summary>The lowest version that ApiVersions lists, if it is below the supported versions.</summary>
    public short AdvertisedMin { get; set; }
}

/// <summary>Gives a structure in Kafka's format its own Read and Write. Only a structure that other code calls needs them.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct)]
internal sealed class KafkaStructureAttribute : Attribute
{
    /// <inheritdoc cref="KafkaRequestAttribute{T}.Flexible"/>
    public string? Flexible { get; set; }
}

/// <summary>Gives a structure in the format of <see cref="MessageCodec{T}"/> its own Read and Write.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct)]
internal sealed class BrokerStructureAttribute : Attribute;

/// <summary>Gives a type the static property <c>Codec</c>: the <see cref="MessageCodec{T}"/> for all messages that derive from the family's
/// type. Each of them must have <see cref="MessageAttribute"/> or <see cref="NotSentAttribute"/>.</summary>
/// <param name="family">The base type or interface of the messages. By default it is the type with this attribute.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Interface, Inherited = false)]
internal sealed class MessageFamilyAttribute(Type? family = null) : Attribute;

/// <summary>Names a message of a family. Other brokers and the controller's journal know this name, so it never changes.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class MessageAttribute(string name) : Attribute;

/// <summary>This message or field never leaves its broker.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Parameter | AttributeTargets.Property)]
internal sealed class NotSentAttribute : Attribute;

/// <summary>The base of the attributes that describe a field.</summary>
[AttributeUsage(AttributeTargets.Parameter | AttributeTargets.Property)]
internal abstract class FieldAttribute : Attribute;

/// <summary>Only these versions have the field: <c>3+</c> or <c>8-10</c>.</summary>
internal sealed class VersionsAttribute(string versions) : FieldAttribute;

/// <summary>Only these versions allow null. In the others a null string is written as empty, and a null list is an error.</summary>
internal sealed class NullableVersionsAttribute(string versions) : FieldAttribute;

/// <summary>In these versions the list has exactly one item, whose fields stand in the place of the list (KIP-699, KIP-709).</summary>
internal sealed class SingleItemAttribute(string versions) : FieldAttribute;

/// <summary>A tagged field (KIP-482), which an older reader skips. It is written only if it differs from its default. Fields with the
/// same number follow each other in one tag. In Kafka's messages, our own tags have numbers from 10,000 on.</summary>
internal sealed class TagAttribute(uint number) : FieldAttribute
{
    /// <summary>The field is written even if it has its default.</summary>
    public bool Always { get; set; }

    /// <summary>The value if a message lacks the tag, for a field that declares no default.</summary>
    public object? Default { get; set; }
}

/// <summary>On the wire this field comes first, although the constructor has it later.</summary>
internal sealed class FirstAttribute : FieldAttribute;

/// <summary>On the wire this field comes directly before the named one, although the constructor has it later.</summary>
internal sealed class BeforeAttribute(string field) : FieldAttribute;

/// <summary>This last field is a structure whose tagged fields also end the structure around it.</summary>
internal sealed class InlineAttribute : FieldAttribute;

/// <summary>On the wire this field is the only field of a flexible structure. If the field is null, the structure is null.</summary>
internal sealed class InStructureAttribute : FieldAttribute;

/// <summary>The boolean fields with this attribute share one byte, which stands in the place of bit 0.</summary>
internal sealed class BitAttribute(int bit) : FieldAttribute;

/// <summary>A static class reads and writes the field, or each item of it. The class has a method <c>(ref WireReader)</c> that returns the
/// value, and a method <c>Write(WireWriter, value)</c>. Both may have the further parameters <c>version</c> and <c>flexible</c>.</summary>
internal sealed class CodecAttribute(Type codec) : FieldAttribute;
