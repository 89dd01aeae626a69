namespace ActorBroker.SchemaRegistry;

/// <summary>Adds a Confluent-compatible schema registry to an <see cref="EmbeddedBroker"/>.</summary>
public static class SchemaRegistryExtensions
{
    /// <summary>
    /// Serves the registry's REST API on every REGISTRY entry in <c>listeners</c>. If there is none, the broker adds a listener on
    /// 127.0.0.1.
    /// </summary>
    /// <param name="options">The broker's options.</param>
    /// <param name="port">The port for the added listener, or 0 to pick a free port. The standard port is 8081.</param>
    /// <returns>The same options, for chaining.</returns>
    public static EmbeddedBrokerOptions WithSchemaRegistry(this EmbeddedBrokerOptions options, int port = 0)
    {
        options.SchemaRegistry = (static (parts, controller) => new SchemaRegistryModule(parts, controller), port);
        return options;
    }

    /// <summary>Returns the value for a client's <c>schema.registry.url</c>, such as <c>http://127.0.0.1:8081</c>.</summary>
    /// <exception cref="InvalidOperationException">The broker was started without <see cref="WithSchemaRegistry"/>.</exception>
    public static string SchemaRegistryUrl(this EmbeddedBroker broker)
    {
        var listener = broker.Host.Options.Listeners.FirstOrDefault(each => each.IsSchemaRegistry)
            ?? throw new InvalidOperationException("The broker has no schema registry. Call WithSchemaRegistry on the broker options.");
        var (_, host, port) = broker.Host.Endpoints[broker.Host.Options.Listeners.IndexOf(listener)];
        var url = new UriBuilder(listener.Tls is null ? "http" : "https", host.Length == 0 ? "127.0.0.1" : host, port);
        return url.Uri.GetLeftPart(UriPartial.Authority);
    }
}
