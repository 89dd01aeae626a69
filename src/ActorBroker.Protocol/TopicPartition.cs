namespace ActorBroker.Protocol;

/// <summary>One partition of a topic.</summary>
public readonly record struct TopicPartition(string Topic, int Partition)
{
    /// <inheritdoc cref="StableHash"/>
    public override int GetHashCode() => Topic is null ? Partition : StableHash.Of(Topic) + Partition;

    /// <summary>The name of the partition's directory, for example <c>orders-3</c>.</summary>
    public override string ToString() => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Topic}-{Partition}");
}
