using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Management;

/// <summary>Translates between names in the cluster and <see cref="DisplayNames"/>, for the queues and exchanges that a user may
/// describe. Any other name stays as it is.</summary>
internal sealed class RouteNames
{
    /// <summary>The display names, by the names in the cluster.</summary>
    private readonly Dictionary<string, string> _displayNames = new(StringComparer.Ordinal);

    public RouteNames(DescribeExchangesResponse routes)
    {
        foreach (var queue in routes.Queues) _displayNames[queue.Name] = DisplayNames.Of(queue.Name, queue.VirtualHost, queue.Label);
        foreach (var exchange in routes.Exchanges)
        {
            var shown = DisplayNames.Of(exchange.Name, exchange.VirtualHost, exchange.Label);
            _displayNames[exchange.Name] = shown;
            if (exchange.Delays) _displayNames[ExchangeImage.DelayPrefix + exchange.Name] = ExchangeImage.DelayPrefix + shown;
        }
    }

    public static async Task<RouteNames> ReadAsync(KafkaClient client, CancellationToken cancellation) =>
        new(await new ExchangeAdmin(client).RoutesAsync(null, cancellation));

    /// <summary>Returns the name in the cluster for an AMQP name. A legal topic name in the default host already is such a name.</summary>
    public static string InCluster(string host, string name) =>
        host == QueueNames.DefaultHost && TopicNames.IsLegal(name) ? name : QueueNames.Of(host, name);

    public string Display(string name) => _displayNames.GetValueOrDefault(name, name);

    /// <param name="target">The target of a binding, such as <c>queue:jobs</c>.</param>
    public string DisplayTarget(string target)
    {
        var parsed = Target.Parse(target);
        return parsed.Kind is TargetKind.Topic ? target : $"{parsed with { Name = Display(parsed.Name) }}";
    }

    /// <summary>Returns the name in the cluster for an argument of a command: a topic, an AMQP name in the virtual host, or a name that
    /// another command has printed.</summary>
    public string Resolve(string host, string given)
    {
        var printed = host == QueueNames.DefaultHost ? _displayNames.FirstOrDefault(each => each.Value == given).Key : null;
        return printed ?? InCluster(host, given);
    }
}
