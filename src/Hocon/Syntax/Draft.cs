namespace Hocon.Syntax;

/// <summary>A parsed value before substitutions are resolved and repeated assignments are merged.</summary>
internal abstract class Draft(Origin origin)
{
    public Origin Origin { get; } = origin;
}

/// <summary>A value without substitutions.</summary>
internal sealed class DraftValue(Node value) : Draft(value.Origin)
{
    public Node Value { get; } = value;
}

/// <summary>Spaces between two parts of a <see cref="DraftConcat"/>, which are significant only in text.</summary>
internal sealed class DraftSpace(string text, Origin origin) : Draft(origin)
{
    public string Text { get; } = text;
}

/// <summary><c>${path}</c> or <c>${?path}</c></summary>
/// <param name="bases">The paths at which the surrounding included texts are in the whole document, innermost first; the last one
/// is the root.</param>
internal sealed class DraftReference(string[] path, bool optional, IReadOnlyList<string[]> bases, Origin origin) : Draft(origin)
{
    public string[] Path { get; } = path;
    public bool Optional { get; } = optional;
    public IReadOnlyList<string[]> Bases { get; } = bases;

    public override string ToString() => $"${{{(Optional ? "?" : "")}{KeyPath.Render(Path)}}}";
}

internal sealed class DraftConcat(IReadOnlyList<Draft> parts, Origin origin) : Draft(origin)
{
    public IReadOnlyList<Draft> Parts { get; } = parts;
}

internal sealed class DraftArray(IReadOnlyList<Draft> items, Origin origin) : Draft(origin)
{
    public IReadOnlyList<Draft> Items { get; } = items;
}

internal sealed class DraftObject(Origin origin) : Draft(origin)
{
    public OrderedDictionary<string, DraftField> Fields { get; } = [];

    /// <summary>Assigns a value to a path below this object, and creates missing objects.</summary>
    public void Set(ReadOnlySpan<string> path, Draft value)
    {
        if (path.Length > 1)
        {
            var child = new DraftObject(value.Origin);
            child.Set(path[1..], value);
            value = child;
        }

        if (!Fields.TryGetValue(path[0], out var field)) Fields.Add(path[0], field = new DraftField());
        field.Assign(value);
    }

    /// <summary>Adds all assignments of <paramref name="later"/>.</summary>
    public void Merge(DraftObject later)
    {
        foreach (var (key, from) in later.Fields)
        {
            if (!Fields.TryGetValue(key, out var field)) Fields.Add(key, field = new DraftField());
            foreach (var layer in from.Layers) field.Assign(layer);
        }
    }
}

/// <summary>The values that were assigned to one key, oldest first, without those that can't have an effect.</summary>
internal sealed class DraftField
{
    private readonly List<Draft> _layers = [];

    public IReadOnlyList<Draft> Layers => _layers;

    public void Assign(Draft value)
    {
        switch (value)
        {
            case DraftValue or DraftArray when !RefersToSomething(value):
                _layers.Clear();
                break;
            case DraftObject later when _layers is [.., DraftObject earlier]:
                earlier.Merge(later);
                return;
        }

        _layers.Add(value);
    }

    /// <summary>The items of a list may refer to the older layers.</summary>
    private static bool RefersToSomething(Draft value) =>
        value is DraftArray array && array.Items.Any(i => i is not DraftValue);
}
