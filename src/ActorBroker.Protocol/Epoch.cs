namespace ActorBroker.Protocol;

/// <summary>
/// A leader epoch: a number that increases with each change of a partition's leader (KIP-101, KIP-320).
/// </summary>
internal readonly record struct Epoch(int Value) : IComparable<Epoch>
{
    /// <summary>Stands for a missing or unknown epoch. The wire has -1 for it.</summary>
    public static readonly Epoch None = new(-1);

    public static readonly Epoch Zero = new(0);

    public bool IsNone => Value < 0;

    public static bool operator <(Epoch a, Epoch b) => a.Value < b.Value;

    public static bool operator >(Epoch a, Epoch b) => a.Value > b.Value;

    public static bool operator <=(Epoch a, Epoch b) => a.Value <= b.Value;

    public static bool operator >=(Epoch a, Epoch b) => a.Value >= b.Value;

    public Epoch Next() => new(Value + 1);

    public int CompareTo(Epoch other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
