namespace ActorBroker.Schemas.Protobuf;

internal static class ProtobufSchema
{
    public static ParsedSchema Parse(string text, IReadOnlyList<SchemaDependency> dependencies) =>
        throw new InvalidSchemaException("Protobuf schemas are not supported yet.");
}
