namespace ActorBroker.Protocol;

/// <summary>The value of <c>broker.id</c>: a number of 0 or more that is unique in the cluster.</summary>
internal readonly record struct BrokerId(int Value) : IComparable<BrokerId>
{
    /// <summary>Stands for no broker, for example if a partition has no leader. The wire has -1 for it.</summary>
    public static readonly BrokerId None = new(-1);

    public bool IsNone => Value < 0;

    public static bool operator <(BrokerId a, BrokerId b) => a.Value < b.Value;

    public static bool operator >(BrokerId a, BrokerId b) => a.Value > b.Value;

    public static bool operator <=(BrokerId a, BrokerId b) => a.Value <= b.Value;

    public static bool operator >=(BrokerId a, BrokerId b) => a.Value >= b.Value;

    public int CompareTo(BrokerId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
