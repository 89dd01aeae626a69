using System.Buffers.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Turns .proto source or a Base64 <c>FileDescriptorProto</c> into a linked file.</summary>
internal static class ProtoLoader
{
    /// <summary>Loads a schema's references in the given order, so a chain of imports needs no recursion and a cycle can't resolve.
    /// </summary>
    /// <returns>A function that finds the file for an import path.</returns>
    public static Func<string, ProtoFile?> LoadDependencies(IReadOnlyList<SchemaDependency> dependencies, ParseBudget budget)
    {
        var files = new Dictionary<string, ProtoFile>();
        foreach (var (name, text) in dependencies)
        {
            // Some serializers register the well-known types too. The built-in copies win, because JSON conversion relies on their fields.
            var isWellKnown = name.StartsWith("google/protobuf/", StringComparison.Ordinal) && BuiltInFiles.Find(name) is not null;
            if (isWellKnown || files.ContainsKey(name)) continue;
            try
            {
                files.Add(name, Load(name, text, Find, budget));
            }
            catch (InvalidSchemaException cause)
            {
                throw new InvalidSchemaException($"Reference {Excerpt.Of(name)} is invalid. {cause.Message}", cause);
            }
        }
        return Find;

        ProtoFile? Find(string path) => files.GetValueOrDefault(path) ?? BuiltInFiles.Find(path);
    }

    public static ProtoFile Load(string name, string text, Func<string, ProtoFile?> findImport, ParseBudget budget, bool isBuiltIn = false)
    {
        // Source that declares anything contains a semicolon or a brace, so it is never valid Base64.
        var isDescriptor = Base64.IsValid(text, out var length) && length > 0;
        var (descriptor, options) = isDescriptor ? (ParseDescriptor(text), []) : SourceParser.Parse(text, budget);
        descriptor.Name = name;
        var file = new ProtoFile(descriptor, isBuiltIn);
        Linker.Link(file, options, findImport, budget);
        return file;
    }

    private static FileDescriptorProto ParseDescriptor(string base64)
    {
        try
        {
            return FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(base64));
        }
        catch (Exception cause) when (cause is InvalidProtocolBufferException or FormatException or InvalidOperationException)
        {
            throw new InvalidSchemaException("The schema is neither .proto source nor a valid Base64 FileDescriptorProto.", cause);
        }
    }
}
