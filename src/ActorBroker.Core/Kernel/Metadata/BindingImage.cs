using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Core.Metadata;

internal enum TargetKind : sbyte
{
    Topic,
    Queue,
    Exchange,
}

/// <summary>The end of a binding. Queues and exchanges have separate name spaces, so a name alone is not enough.</summary>
internal readonly record struct Target(TargetKind Kind, string Name)
{
    /// <param name="text">A <see cref="Binding.Target"/>.</param>
    public static Target Parse(string text) =>
        text.StartsWith(Binding.QueuePrefix, StringComparison.Ordinal) ? new(TargetKind.Queue, text[Binding.QueuePrefix.Length..])
        : text.StartsWith(Binding.ExchangePrefix, StringComparison.Ordinal)
            ? new(TargetKind.Exchange, text[Binding.ExchangePrefix.Length..])
        : new(TargetKind.Topic, text);

    public override string ToString() =>
        Kind switch { TargetKind.Queue => Binding.QueuePrefix, TargetKind.Exchange => Binding.ExchangePrefix, _ => "" } + Name;
}

/// <summary>A binding in the metadata. Bindings are ordered by their targets first.</summary>
/// <param name="Key">The routing key or its pattern.</param>
/// <param name="MatchesAny">True if one of the headers is enough.</param>
/// <param name="Declaration">What else distinguishes two bindings in the client's protocol. The broker only compares it.</param>
internal sealed record BindingImage(Target Target, string Key, ImmutableArray<HeaderCondition> Headers, bool MatchesAny, string Declaration)
{
    public static readonly Comparer<BindingImage> Order = Comparer<BindingImage>.Create(Compare);

    /// <summary>The number of characters that the client has chosen, apart from the target.</summary>
    public int Length => Key.Length + Declaration.Length + Headers.Sum(header => 1 + header.Name.Length + (header.Value?.Length ?? 0));

    public static BindingImage Of(Binding binding) =>
        new(Target.Parse(binding.Target), binding.Key, binding.Headers, binding.MatchesAny, "");

    /// <summary>The binding in the notation of <see cref="Binding"/>.</summary>
    public string ToText(ExchangeType type) => ToBinding().ToText(type);

    public Binding ToBinding() => new(Target.ToString(), Key, Headers, MatchesAny);

    public bool Equals(BindingImage? other) => other is not null && Compare(this, other) == 0;

    public override int GetHashCode() => StableHash.Of(Target.Name) ^ StableHash.Of(Key);

    private static int Compare(BindingImage a, BindingImage b)
    {
        var order = string.CompareOrdinal(a.Target.Name, b.Target.Name);
        if (order == 0) order = a.Target.Kind - b.Target.Kind;
        if (order == 0) order = string.CompareOrdinal(a.Key, b.Key);
        if (order == 0) order = string.CompareOrdinal(a.Declaration, b.Declaration);
        if (order == 0) order = (a.MatchesAny, a.Headers.Length).CompareTo((b.MatchesAny, b.Headers.Length));
        for (var i = 0; order == 0 && i < a.Headers.Length; i++)
        {
            order = string.CompareOrdinal(a.Headers[i].Name, b.Headers[i].Name);
            if (order == 0) order = string.CompareOrdinal(a.Headers[i].Value, b.Headers[i].Value);
        }
        return order;
    }
}
