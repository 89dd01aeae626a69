using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>A linked .proto file. Only <see cref="Linker"/> modifies it and its types, before they are shared.</summary>
internal sealed class ProtoFile(FileDescriptorProto descriptor, bool isBuiltIn)
{
    /// <summary>All type names in it are fully qualified.</summary>
    public FileDescriptorProto Descriptor => descriptor;

    public bool IsBuiltIn => isBuiltIn;

    public bool IsProto3 => descriptor.Syntax == "proto3";

    /// <summary>The files that are visible to an importer of this file, because of direct or indirect public imports.</summary>
    public HashSet<ProtoFile> Reexports { get; } = [];

    /// <summary>The messages, enums, enum values, extensions and services that this file declares, by full name.</summary>
    public Dictionary<string, object> Symbols { get; } = [];

    /// <summary>The top-level messages, in the order of their message indexes.</summary>
    public List<ProtoMessage> Messages { get; } = [];

    /// <summary>All messages, each followed by those nested in it.</summary>
    public List<ProtoMessage> AllMessages { get; } = [];

    /// <summary>The extensions that this file declares at any level.</summary>
    public List<ProtoField> Extensions { get; } = [];

    /// <summary>The extensions of this file and of the files visible to it, by the extended message's full name and their number.</summary>
    public Dictionary<(string Extendee, int Number), ProtoField> VisibleExtensions { get; } = [];
}

internal sealed class ProtoEnum(string fullName, bool isClosed)
{
    public string FullName => fullName;

    /// <summary>Whether readers treat an undeclared number as an unknown field, as they do in proto2.</summary>
    public bool IsClosed => isClosed;

    /// <summary>The first name of each number, if it has aliases.</summary>
    public SortedDictionary<int, string> Names { get; } = [];

    public Dictionary<string, int> Numbers { get; } = [];

    /// <summary>The first declared number.</summary>
    public int Default { get; set; }
}
