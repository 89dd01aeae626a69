using ActorBroker.Core.Queues;
using ActorBroker.Core.Security.Acls;

namespace ActorBroker.Amqp.Topology;

/// <summary>Decides who may open a virtual host. As in RabbitMQ, the user needs some permission in it.</summary>
internal static class HostAccess
{
    private static readonly Permission[] Sufficient =
        [Permission.DescribeTopic, Permission.CreateTopic, Permission.ReadTopic, Permission.WriteTopic, Permission.DeleteTopic];

    public static bool Allows(ClientPermissions permissions, string host)
    {
        var prefix = QueueNames.PrefixOf(host);
        return Array.Exists(
            Sufficient, permission => permissions.HasWithin(permission, prefix, name => QueueNames.IsWithin(prefix, name)));
    }
}
