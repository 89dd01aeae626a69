namespace ActorBroker.Amqp;

/// <summary>Lets RabbitMQ clients connect to an <see cref="EmbeddedBroker"/>.</summary>
public static class AmqpExtensions
{
    /// <summary>
    /// Serves AMQP 0-9-1 on every AMQP or AMQPS entry in <c>listeners</c>. If there is none, the broker adds a listener on 127.0.0.1.
    /// </summary>
    /// <param name="options">The broker's options.</param>
    /// <param name="port">The port for the added listener, or 0 to pick a free port. The standard AMQP port is 5672.</param>
    /// <returns>The same options, for chaining.</returns>
    public static EmbeddedBrokerOptions WithAmqp(this EmbeddedBrokerOptions options, int port = 0)
    {
        options.Amqp = (AmqpListener.Bind, port);
        return options;
    }

    /// <summary>
    /// Returns the address of the first AMQP listener, such as <c>amqp://127.0.0.1:5672/</c>. The URI contains no credentials, so clients
    /// authenticate as <c>guest</c>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The broker was started without <see cref="WithAmqp"/>.</exception>
    public static Uri AmqpUri(this EmbeddedBroker broker)
    {
        var listener = broker.Host.Options.Listeners.FirstOrDefault(each => each.IsAmqp)
            ?? throw new InvalidOperationException("The broker has no AMQP listener. Call WithAmqp on the broker options.");
        var (_, host, port) = broker.Host.Endpoints[broker.Host.Options.Listeners.IndexOf(listener)];
        return new UriBuilder(listener.Tls is null ? "amqp" : "amqps", host.Length == 0 ? "127.0.0.1" : host, port).Uri;
    }
}
