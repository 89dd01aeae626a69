namespace ActorBroker.Schemas.Json;

internal static class JsonSchemaDocument
{
    public static ParsedSchema Parse(string text, IReadOnlyList<SchemaDependency> dependencies) =>
        throw new InvalidSchemaException("Json schemas are not supported yet.");
}
