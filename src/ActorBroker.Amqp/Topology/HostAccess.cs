using ActorBroker.Core.Queues;
using ActorBroker.Core.Security.Acls;

namespace ActorBroker.Amqp.Topology;

/// <summary>Decides who may open a virtual host. As in RabbitMQ, the user needs some permission in it.</summary>
internal static class HostAccess
{
    private static readonly Right[] Rights = [Right.DescribeTopic, Right.CreateTopic, Right.ReadTopic, Right.WriteTopic, Right.DeleteTopic];

    public static bool Allows(ClientPermissions rights, string host)
    {
        var prefix = QueueNames.PrefixOf(host);
        return Array.Exists(Rights, right => rights.HasWithin(right, prefix, name => QueueNames.IsWithin(prefix, name)));
    }
}
