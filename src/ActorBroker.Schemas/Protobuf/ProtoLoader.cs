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
        // Confluent's registry accepts a reference that is named after its message instead of its import path, and its .NET client's
        // tests register one. Such a reference stands for any missing import, provided that it is the only candidate.
        List<ProtoFile> namedAfterMessage = [];
        foreach (var (name, text) in dependencies)
        {
            // Some serializers register the well-known types too. The built-in copies win, because JSON conversion relies on their fields.
            var isWellKnown = name.StartsWith("google/protobuf/", StringComparison.Ordinal) && BuiltInFiles.Find(name) is not null;
            if (isWellKnown || files.ContainsKey(name)) continue;
            try
            {
                var file = Load(name, text, Find, budget);
                files.Add(name, file);
                if (DeclaresMessage(file.Descriptor, name)) namedAfterMessage.Add(file);
            }
            catch (InvalidSchemaException cause)
            {
                throw new InvalidSchemaException($"Reference {Excerpt.Of(name)} is invalid. {cause.Message}", cause);
            }
        }
        return Find;

        ProtoFile? Find(string path) =>
            files.GetValueOrDefault(path) ?? BuiltInFiles.Find(path) ?? (namedAfterMessage is [var only] ? only : null);
    }

    public static ProtoFile Load(string name, string text, Func<string, ProtoFile?> findImport, ParseBudget budget, bool isBuiltIn = false)
    {
        // Source that declares anything contains a semicolon or a brace, so it is never valid Base64.
        var isDescriptor = Base64.IsValid(text, out var length) && length > 0;
        var (descriptor, options) = isDescriptor ? (ParseDescriptor(text), []) : SourceParser.Parse(text, budget);
        descriptor.Name = name;
        var file = new ProtoFile(descriptor, isBuiltIn);
        Linker.Link(file, options, findImport, budget, text.Length);
        return file;
    }

    private static bool DeclaresMessage(FileDescriptorProto file, string fullName) =>
        file.MessageType.Any(message => Linker.Qualify(file.Package, message.Name) == fullName);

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
