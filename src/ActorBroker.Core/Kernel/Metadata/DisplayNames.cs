using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>The names by which metrics, logs, commands and the dashboard show queues, exchanges and their topics. The name in the cluster
/// can have a prefix and a hash, which mean nothing to people.</summary>
/// <remarks>Different names in the cluster have different display names, and a display name is a legal topic name only if it is the
/// object's own. So a client can't choose a label that duplicates the metrics of another queue or topic.</remarks>
internal static class DisplayNames
{
    private const string HostMarker = "(vhost";

    /// <summary>Returns <c>Shop:Shipping</c> in the default virtual host, and otherwise <c>Shop:Shipping (vhost shop)</c>.</summary>
    /// <param name="name">The name in the cluster.</param>
    public static string Of(string name, string host, string label)
    {
        var isAmbiguous = label.Contains(HostMarker, StringComparison.Ordinal) || host.Contains(HostMarker, StringComparison.Ordinal)
            || label.StartsWith(ExchangeImage.DelayPrefix, StringComparison.Ordinal);
        if (name == label || isAmbiguous) return name;
        return host == RouteTable.DefaultHost && !TopicNames.IsLegal(label) ? label : $"{label} {HostMarker} {host})";
    }

    public static string DisplayName(this QueueImage queue) => Of(queue.Name, queue.VirtualHost, queue.Label);

    public static string DisplayName(this ExchangeImage exchange) => Of(exchange.Name, exchange.VirtualHost, exchange.Label);

    /// <summary>Returns the display name of a topic, which is its own name unless it belongs to a queue or an exchange.</summary>
    public static string DisplayNameOf(this MetadataImage image, string topic)
    {
        if (image.Queue(topic) is { IsDurable: true } queue) return queue.DisplayName();
        if (image.Routes.OfInbox(topic) is not { } exchange) return topic;
        return exchange.Name == topic ? exchange.DisplayName() : ExchangeImage.DelayPrefix + exchange.DisplayName();
    }
}
