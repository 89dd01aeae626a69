using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using ActorBroker.Amqp.Management;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Management;

/// <summary>A JSON object of RabbitMQ's management API or of its definitions. As in RabbitMQ, a boolean or a number may be given as a
/// string, and an empty list stands for an empty object. Each method throws a <see cref="FormatException"/> that names a wrong
/// field.</summary>
internal readonly struct JsonInput
{
    private readonly JsonElement _json;

    public JsonInput(JsonElement json) =>
        _json = json.ValueKind is JsonValueKind.Object ? json : throw new FormatException("Expected a JSON object.");

    public string? Text(string field)
    {
        if (Find(field) is not { } value) return null;
        try
        {
            return value.GetString();
        }
        catch (InvalidOperationException) // The value has another type, or is not valid Unicode.
        {
            throw new FormatException($"'{field}' must be a string.");
        }
    }

    public string Required(string field) => Text(field) ?? throw new FormatException($"'{field}' is missing.");

    /// <summary>Reads a name or a routing key. The broker checks the exact limit; this one keeps requests small.</summary>
    public string Name(string field, string? otherwise = null) => (Text(field) ?? otherwise ?? Required(field)) is { Length: <= 255 } name
        ? name
        : throw new FormatException($"'{field}' is longer than 255 bytes.");

    public bool Flag(string field, bool otherwise) => Find(field) switch
    {
        null => otherwise,
        { ValueKind: JsonValueKind.True or JsonValueKind.False } flag => flag.GetBoolean(),
        { ValueKind: JsonValueKind.String } when bool.TryParse(Text(field), out var flag) => flag,
        _ => throw new FormatException($"'{field}' must be true or false."),
    };

    public long? Number(string field) => Find(field) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } value when value.TryGetInt64(out var number) => number,
        { ValueKind: JsonValueKind.String } when long.TryParse(Text(field), out var number) => number,
        _ => throw new FormatException($"'{field}' must be an integer."),
    };

    /// <returns>Null if the field is missing or empty.</returns>
    public JsonInput? Object(string field) => Find(field) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Array } list when list.GetArrayLength() == 0 => null,
        { ValueKind: JsonValueKind.Object } value => new(value),
        _ => throw new FormatException($"'{field}' must be an object."),
    };

    /// <returns>The object in UTF-8, or null if the field is missing.</returns>
    public byte[]? Table(string field) => Object(field) is not { } table ? null
        : JsonMarshal.GetRawUtf8Value(table._json) is { Length: <= JsonFields.MaxBytes } bytes ? bytes.ToArray()
        : throw new FormatException($"'{field}' is larger than {JsonFields.MaxBytes} bytes.");

    public IEnumerable<JsonInput> List(string field) => Find(field) switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } list => list.EnumerateArray().Select(item => new JsonInput(item)),
        _ => throw new FormatException($"'{field}' must be a list."),
    };

    /// <summary>The names of the fields that are lists with at least one item.</summary>
    public IEnumerable<string> ListNames() => _json.EnumerateObject()
        .Where(field => field.Value.ValueKind is JsonValueKind.Array && field.Value.GetArrayLength() > 0).Select(NameOf);

    /// <param name="isDurable">The value if the field <c>durable</c> is missing.</param>
    public TopologyChange ToQueue(string host, string name, bool isDurable) => new(
        TopologyOperation.DeclareQueue, host, name, Flag("durable", isDurable), Flag("auto_delete", false), Arguments: Table("arguments"));

    /// <inheritdoc cref="ToQueue"/>
    public TopologyChange ToExchange(string host, string name, bool isDurable) => new(
        TopologyOperation.DeclareExchange, host, name, Flag("durable", isDurable), Flag("auto_delete", false), Flag("internal", false),
        Type: Name("type", "direct"), Arguments: Table("arguments"));

    public TopologyChange ToBinding(string host, string source, string destination, bool isToQueue) => new(
        isToQueue ? TopologyOperation.BindQueue : TopologyOperation.BindExchange, host, destination, Source: source,
        RoutingKey: Name("routing_key", ""), Arguments: Table("arguments"));

    public AlterPolicyRequest ToPolicy(string host, string name) => new(
        host, name,
        Required("pattern") is { Length: <= short.MaxValue } pattern ? pattern : throw new FormatException("'pattern' is too long."),
        Name("apply-to", "all"), int.CreateSaturating(Number("priority") ?? 0),
        Encoding.UTF8.GetString(Table("definition") ?? throw new FormatException("'definition' is missing.")));

    private static string NameOf(JsonProperty field)
    {
        try
        {
            return field.Name;
        }
        catch (InvalidOperationException)
        {
            throw InvalidName();
        }
    }

    private static FormatException InvalidName() => new("A field name is not valid Unicode.");

    private JsonElement? Find(string field)
    {
        try
        {
            return _json.TryGetProperty(field, out var value) && value.ValueKind is not JsonValueKind.Null ? value : null;
        }
        catch (InvalidOperationException)
        {
            throw InvalidName();
        }
    }
}
