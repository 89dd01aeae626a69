namespace ActorBroker.Schemas.Avro;

internal static class AvroSchema
{
    public static ParsedSchema Parse(string text, IReadOnlyList<SchemaDependency> dependencies) =>
        throw new InvalidSchemaException("Avro schemas are not supported yet.");
}
