using System.Globalization;

namespace Hocon.Syntax;

/// <summary>A value of a resolved document: text, a list or an object. It is immutable, so that trees can share their parts.</summary>
internal abstract class Node
{
    private readonly long _size;

    /// <param name="parts">The direct children.</param>
    /// <param name="ownSize">The number of characters or elements, without those of the children.</param>
    protected Node(Origin origin, IReadOnlyCollection<Node> parts, int ownSize)
    {
        Origin = origin;
        Height = parts.Count == 0 ? 1 : parts.Max(part => part.Height) + 1;
        _size = parts.Sum(part => part._size) + ownSize + 1;
        if (Height > Limits.ResolvedDepth)
            throw new HoconParserException(origin, $"objects and lists are nested more than {Limits.ResolvedDepth} levels deep");
        if (_size > Limits.Expansion)
            throw new HoconParserException(origin, $"substitutions expand the document to more than {Limits.Expansion} elements");
    }

    public Origin Origin { get; }

    /// <summary>The number of levels from here down. It is limited, so that recursive methods can't overflow the stack.</summary>
    public int Height { get; }

    /// <summary>The type's name in messages.</summary>
    public abstract string Kind { get; }

    public override string ToString() => Renderer.Render(this);
}

/// <summary>Text. The caller converts it to a number or boolean.</summary>
internal sealed class Scalar(string text, bool quoted, Origin origin) : Node(origin, [], text.Length)
{
    public string Text { get; } = text;

    /// <summary>The text was quoted or joined from several parts, so <c>null</c> is a text.</summary>
    public bool Quoted { get; } = quoted;

    public bool IsNull => !Quoted && Text == "null";

    public override string Kind => IsNull ? "null" : "text";
}

internal sealed class Sequence(IReadOnlyList<Node> items, Origin origin) : Node(origin, items, items.Count)
{
    public IReadOnlyList<Node> Items { get; } = items;

    public override string Kind => "a list";
}

/// <summary>An object, with its keys in the order of their first appearance.</summary>
internal sealed class Map(OrderedDictionary<string, Node> fields, Origin origin) : Node(origin, fields.Values, fields.Count)
{
    public static Map Empty { get; } = new([], default);

    public IReadOnlyDictionary<string, Node> Fields => fields;

    public int Count => fields.Count;

    public override string Kind => "an object";

    public Node? this[string key] => fields.GetValueOrDefault(key);

    /// <summary>The node at a path; null if a name is missing.</summary>
    public Node? Find(ReadOnlySpan<string> path)
    {
        Node? node = this;
        foreach (var name in path)
        {
            node = (node as Map)?[name];
            if (node is null) return null;
        }

        return node;
    }

    /// <summary>This object with the fields that only <paramref name="fallback"/> has. Objects in both are merged in the same
    /// way.</summary>
    public Map WithFallback(Map fallback)
    {
        if (fallback.Count == 0 || ReferenceEquals(this, fallback)) return this;
        if (Count == 0) return fallback;
        var merged = new OrderedDictionary<string, Node>(fields);
        foreach (var (key, older) in fallback.Fields)
        {
            if (!merged.TryGetValue(key, out var newer)) merged.Add(key, older);
            else if (newer is Map top && older is Map below) merged[key] = top.WithFallback(below);
        }

        return new Map(merged, Origin);
    }
}

/// <summary>Limits for malicious texts, which otherwise could overflow the stack or use all memory. Real documents are far below
/// them.</summary>
internal static class Limits
{
    /// <summary>Braces, brackets and dotted keys in the text are nested at most this deep.</summary>
    public const int WrittenDepth = 256;

    /// <summary>Values are nested at most this deep after the substitutions.</summary>
    public const int ResolvedDepth = 512;

    /// <summary>The resolver of substitutions recurses at most this deep.</summary>
    public const int ResolverNesting = 1000;

    public const int IncludeDepth = 32;

    /// <summary>One document may cost this much work, counted as joined or merged characters and elements, and 16 for each
    /// lookup.</summary>
    public const long Expansion = 4 * 1024 * 1024;
}

/// <summary>Objects with numeric keys, which can be used as lists: <c>seeds.0 = a, seeds.1 = b</c>.</summary>
internal static class Numbered
{
    /// <summary>The values ordered by key, without those of other keys; null if there are none.</summary>
    public static IReadOnlyList<Node>? Items(Map map)
    {
        var items = new SortedDictionary<int, Node>();
        foreach (var (key, value) in map.Fields)
            if (int.TryParse(key, NumberStyles.None, CultureInfo.InvariantCulture, out var index)) items[index] = value;
        return items.Count == 0 ? null : [.. items.Values];
    }
}
