using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Web.Management;

/// <summary>The objects of RabbitMQ's management API. A figure that is unknown is omitted, never reported as zero.</summary>
internal static class ManagementJson
{
    public static string NodeOf(int broker) => $"actorbroker@{broker}";

    public static JsonObject Of(QueueInfo queue)
    {
        var json = DefinitionsExport.ToJson(queue);
        json["type"] = json["arguments"]?[DefinitionsExport.QueueType]?.DeepClone();
        json["exclusive"] = queue.IsExclusive;
        if (queue.Policy is { } policy) json["policy"] = policy;
        json["state"] = queue.Statistics is null ? "down" : "running";
        if (queue.Broker is { } broker) json["node"] = NodeOf(broker);
        if (queue.Statistics is not { } statistics) return json;
        AddTotals(json, [queue]);
        json["consumers"] = statistics.Consumers;
        json["message_stats"] = StatsOf([queue]);
        if (statistics.HeadAge is { } age) json["head_message_age_ms"] = (long)age.TotalMilliseconds;
        return json;
    }

    /// <summary>Adds the numbers of messages, unless they are unknown for one of the queues.</summary>
    public static JsonObject AddTotals(JsonObject json, IReadOnlyCollection<QueueInfo> queues)
    {
        if (queues.Any(queue => queue.Statistics is null)) return json;
        var ready = queues.Sum(queue => queue.Statistics!.Ready);
        var unacknowledged = queues.Sum(queue => queue.Statistics!.Unacknowledged);
        json["messages"] = ready + unacknowledged;
        json["messages_ready"] = ready;
        json["messages_unacknowledged"] = unacknowledged;
        return json;
    }

    /// <summary>Sums the counters of the queues. A rate is the sum over the queues that are old enough to have one.</summary>
    public static JsonObject StatsOf(IReadOnlyCollection<QueueInfo> queues)
    {
        JsonObject json = [];
        if (queues.Any(queue => queue.Statistics is null)) return json;
        Add("publish", statistics => statistics.Published);
        Add("deliver_get", statistics => statistics.Delivered);
        Add("ack", statistics => statistics.Acknowledged);
        return json;

        void Add(string name, Func<QueueStatistics, MessageCount> countOf)
        {
            var counts = queues.Select(queue => countOf(queue.Statistics!)).ToList();
            json[name] = counts.Sum(count => count.Total);
            if (counts.Exists(count => count.Rate is not null))
                json[$"{name}_details"] = new JsonObject { ["rate"] = Math.Round(counts.Sum(count => count.Rate ?? 0), 1) };
        }
    }

    public static JsonObject Of(ExchangeView exchange)
    {
        var json = exchange.ToJson();
        if (exchange.Policy is { } policy) json["policy"] = policy;
        return json;
    }

    public static JsonObject Of(BindingView binding)
    {
        var json = binding.ToJson();
        json["properties_key"] = binding.PropertiesKey;
        return json;
    }

    /// <param name="left">The ready messages behind this one.</param>
    public static JsonObject Of(TakeMessagesResponse.Message message, long left, bool forcesBase64)
    {
        var isText = !forcesBase64 && Utf8.IsValid(message.Body);
        return new()
        {
            ["payload_bytes"] = message.BodyBytes,
            ["redelivered"] = message.IsRedelivered,
            ["exchange"] = message.Exchange,
            ["routing_key"] = message.RoutingKey,
            ["message_count"] = left,
            ["properties"] = JsonNode.Parse(message.Properties),
            ["payload"] = isText ? Encoding.UTF8.GetString(message.Body) : Convert.ToBase64String(message.Body),
            ["payload_encoding"] = isText ? "string" : "base64",
        };
    }

    public static JsonObject Of(int broker, ListConnectionsResponse.Connection connection, DateTimeOffset now)
    {
        var ends = connection.Name.Split(" -> ");
        var (peerHost, peerPort) = Split(ends[0]);
        var (host, port) = Split(ends[1]);
        var json = new JsonObject
        {
            ["name"] = connection.Name,
            ["node"] = NodeOf(broker),
            ["type"] = "network",
            ["protocol"] = "AMQP 0-9-1",
            ["state"] = connection.IsBlocked ? "blocked" : "running",
            ["user"] = connection.User,
            ["vhost"] = connection.VirtualHost,
            ["auth_mechanism"] = connection.Mechanism,
            ["ssl"] = connection.IsEncrypted,
            ["host"] = host,
            ["port"] = port,
            ["peer_host"] = peerHost,
            ["peer_port"] = peerPort,
            ["channels"] = connection.Channels,
            ["timeout"] = connection.HeartbeatSeconds,
            ["frame_max"] = connection.FrameMax,
            ["connected_at"] = now.ToUnixTimeMilliseconds() - connection.AgeMs,
            ["client_properties"] = connection.ClientName is [_, ..] name ? new JsonObject { ["connection_name"] = name } : [],
        };
        if (connection.ClientName is [_, ..]) json["user_provided_name"] = connection.ClientName;
        return json;

        static (string Host, int Port) Split(string address)
        {
            var colon = address.LastIndexOf(':');
            return (address[..colon].Trim('[', ']'), int.Parse(address[(colon + 1)..], CultureInfo.InvariantCulture));
        }
    }
}
