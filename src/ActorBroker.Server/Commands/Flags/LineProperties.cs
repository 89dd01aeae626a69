namespace ActorBroker.Server.Commands;

/// <summary>How lines are parsed or printed, under the names of Kafka's tools: <c>print.key</c>, <c>key.separator</c> and so on.</summary>
internal sealed class LineProperties(IEnumerable<KeyValuePair<string, string>> given)
{
    private readonly ILookup<string, string> _values = given.ToLookup(each => each.Key, each => each.Value);

    public string? Text(string key) => _values[key].LastOrDefault();

    /// <exception cref="UsageException">The value is neither true nor false.</exception>
    public bool? Flag(string key)
    {
        if (Text(key) is not { } text) return null;
        return bool.TryParse(text.Trim(), out var value) ? value : throw new UsageException(
            $"{key}: invalid value '{text}'. Expected true or false");
    }
}
