using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Client.Admin;

/// <summary>Converts the arguments of queues and exchanges between JSON and their forms in requests and responses.</summary>
internal static class DeclaredArguments
{
    /// <summary>These arguments are names, even if they look like a number or a boolean.</summary>
    private static readonly string[] Names = ["x-dead-letter-exchange", "x-dead-letter-routing-key", "alternate-exchange"];

    public static byte[]? ToBytes(JsonObject? json) => json is null ? null : Encoding.UTF8.GetBytes(json.ToJsonString());

    /// <param name="declaration">The arguments as the metadata has them: as text, in the form of a URL's query.</param>
    public static JsonObject Parse(string declaration)
    {
        JsonObject arguments = [];
        foreach (var pair in declaration.Split('&'))
            if (pair.Split('=', 2) is [var name, var escaped]) arguments[name] = ValueOf(name, Uri.UnescapeDataString(escaped));
        return arguments;
    }

    /// <summary>Gives the text of an argument its type.</summary>
    public static JsonValue ValueOf(string name, string text) => Names.Contains(name) ? JsonValue.Create(text)
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? JsonValue.Create(number)
        : text is "true" or "false" ? JsonValue.Create(text == "true")
        : JsonValue.Create(text);
}
