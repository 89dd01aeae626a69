using System.Globalization;

namespace ActorBroker.Core.Configs;

/// <summary>Restricts the values of a config beyond its type.</summary>
internal abstract record ConfigRule
{
    /// <summary>Any value of the type.</summary>
    public static readonly ConfigRule Any = new AnyValue();

    /// <summary>The rule as text, for example "at least 1".</summary>
    public abstract string Describe { get; }

    public abstract bool Allows(string value);

    public static ConfigRule AtLeast(double min) => new Range(min, double.PositiveInfinity);

    /// <summary>An integer for which -1 lets the broker choose the value.</summary>
    public static ConfigRule AutomaticOrAtLeast(long min) => new Automatic(AtLeast(min));

    public static ConfigRule Between(double min, double max) => new Range(min, max);

    public static ConfigRule OneOf(params string[] values) => new Choice(values, false);

    /// <summary>A list with at least one of these values.</summary>
    public static ConfigRule ListOf(params string[] values) => new Choice(values, true);

    /// <summary>A <see cref="ListOf"/> these values, or the empty string.</summary>
    public static ConfigRule EmptyOrListOf(params string[] values) => new EmptyOr(ListOf(values));

    /// <summary>A list, possibly empty, whose elements all pass a check.</summary>
    public static ConfigRule Each(Predicate<string> isValid, string description) => new CheckedElements(isValid, description);

    /// <summary>A single value that passes a check.</summary>
    public static ConfigRule Matching(Predicate<string> isValid, string description) => new CheckedValue(isValid, description);

    /// <summary>Replicas in the format of <see cref="ThrottledReplicas"/>.</summary>
    public static readonly ConfigRule ReplicaList = new ReplicaPairs();

    /// <summary><c>earliest</c>, <c>latest</c>, or <c>by_duration:</c> with a duration by ISO 8601 (KIP-1106).</summary>
    public static readonly ConfigRule OffsetReset = new ResetStrategy();

    /// <summary>The elements of a list, without blanks around them.</summary>
    public static string[] Elements(string value) =>
        value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private sealed record AnyValue : ConfigRule
    {
        public override string Describe => "";

        public override bool Allows(string value) => true;
    }

    private sealed record Automatic(ConfigRule Otherwise) : ConfigRule
    {
        public override string Describe => $"either -1 or {Otherwise.Describe}";

        public override bool Allows(string value) => value.Trim() == "-1" || Otherwise.Allows(value);
    }

    private sealed record EmptyOr(ConfigRule Otherwise) : ConfigRule
    {
        public override string Describe => $"either empty or {Otherwise.Describe}";

        public override bool Allows(string value) => value.Length == 0 || Otherwise.Allows(value);
    }

    private sealed record CheckedElements(Predicate<string> IsValid, string Description) : ConfigRule
    {
        public override string Describe => Description;

        public override bool Allows(string value) => Array.TrueForAll(Elements(value), IsValid);
    }

    private sealed record CheckedValue(Predicate<string> IsValid, string Description) : ConfigRule
    {
        public override string Describe => Description;

        public override bool Allows(string value) => IsValid(value);
    }

    private sealed record ReplicaPairs : ConfigRule
    {
        public override string Describe => "with PARTITION:BROKER entries or *";

        public override bool Allows(string value) =>
            value.Trim() == ThrottledReplicas.All || Array.TrueForAll(Elements(value), ThrottledReplicas.IsPair);
    }

    private sealed record ResetStrategy : ConfigRule
    {
        public override string Describe => "earliest, latest or by_duration:DURATION, such as by_duration:PT1H30M";

        public override bool Allows(string value) => value is "earliest" or "latest" || ShareConfigValues.AgeOf(value) is not null;
    }

    private sealed record Range(double Min, double Max) : ConfigRule
    {
        public override string Describe => double.IsInfinity(Max)
            ? string.Create(CultureInfo.InvariantCulture, $"at least {Min}")
            : string.Create(CultureInfo.InvariantCulture, $"between {Min} and {Max}");

        public override bool Allows(string value) =>
            double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && number >= Min
                && number <= Max;
    }

    private sealed record Choice(string[] Values, bool Many) : ConfigRule
    {
        public override string Describe => (Many ? "one or more of " : "one of ") + string.Join(", ", Values);

        public override bool Allows(string value)
        {
            if (!Many) return Values.Contains(value, StringComparer.Ordinal);
            var elements = Elements(value);
            return elements.Length > 0 && elements.All(e => Values.Contains(e, StringComparer.Ordinal));
        }
    }
}
