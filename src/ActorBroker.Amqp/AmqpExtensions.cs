namespace ActorBroker.Amqp;

/// <summary>Lets RabbitMQ's clients connect to an <see cref="EmbeddedBroker"/>.</summary>
public static class AmqpExtensions
{
    /// <summary>Serves AMQP 0-9-1 at each entry of <c>listeners</c> with the protocol AMQP or AMQPS. Without such an entry, the broker
    /// adds a listener on 127.0.0.1.</summary>
    /// <param name="options">The broker's options.</param>
    /// <param name="port">The port of the added listener. With 0, the broker uses any free port. RabbitMQ's port is 5672.</param>
    /// <returns>The same options.</returns>
    public static EmbeddedBrokerOptions WithAmqp(this EmbeddedBrokerOptions options, int port = 0)
    {
        options.Amqp = (AmqpListener.Bind, port);
        return options;
    }

    /// <summary>Returns the address of the first listener for AMQP, such as <c>amqp://127.0.0.1:5672/</c>. It names no user, so clients
    /// log in as <c>guest</c>.</summary>
    /// <exception cref="InvalidOperationException">The broker was started without <see cref="WithAmqp"/>.</exception>
    public static Uri AmqpUri(this EmbeddedBroker broker)
    {
        var listener = broker.Host.Options.Listeners.FirstOrDefault(each => each.IsAmqp)
            ?? throw new InvalidOperationException("The broker has no AMQP listener. Call WithAmqp on the broker options.");
        var (_, host, port) = broker.Host.Endpoints[broker.Host.Options.Listeners.IndexOf(listener)];
        return new UriBuilder(listener.Tls is null ? "amqp" : "amqps", host.Length == 0 ? "127.0.0.1" : host, port).Uri;
    }
}
