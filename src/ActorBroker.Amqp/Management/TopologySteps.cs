using ActorBroker.Amqp.Topology;
using ActorBroker.Amqp.Wire;
using ActorBroker.Modules;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Management;

/// <summary>Turns a change of the admin API into the AMQP method that a client would send, and lets <see cref="Declarations"/>
/// decide.</summary>
internal static class TopologySteps
{
    /// <exception cref="AmqpException">The change is rejected.</exception>
    public static Step First(TopologyChange change, VirtualHost host, string user, BrokerParts parts)
    {
        var label = AmqpManagement.CheckName(change.Label);
        var source = JsonFields.CheckShort(change.Source, "the source name");
        var key = JsonFields.CheckShort(change.RoutingKey, "the routing key");
        var type = JsonFields.CheckShort(change.Type, "the type");
        var arguments = JsonFields.ToTable(change.Arguments);
        if (change is { Fingerprint: { } fingerprint, Operation: TopologyOperation.UnbindQueue or TopologyOperation.UnbindExchange })
        {
            var target = change.Operation is TopologyOperation.UnbindQueue ? Resource.Queue(label) : Resource.Exchange(label);
            return new Bindings(host, user).Decide(binds: false, source, target, key, arguments, new QueueUnbindOk(), fingerprint);
        }

        Method method = change.Operation switch
        {
            TopologyOperation.DeclareQueue =>
                new QueueDeclare(label, Durable: change.IsDurable, AutoDelete: change.AutoDelete, Arguments: arguments),
            TopologyOperation.DeleteQueue => new QueueDelete(label, change.IfUnused, change.IfEmpty),
            TopologyOperation.PurgeQueue => new QueuePurge(label),
            TopologyOperation.DeclareExchange => new ExchangeDeclare(
                label, type, Durable: change.IsDurable, AutoDelete: change.AutoDelete, Internal: change.IsInternal, Arguments: arguments),
            TopologyOperation.DeleteExchange => new ExchangeDelete(label, change.IfUnused),
            TopologyOperation.BindQueue => new QueueBind(label, source, key, Arguments: arguments),
            TopologyOperation.UnbindQueue => new QueueUnbind(label, source, key, arguments),
            TopologyOperation.BindExchange => new ExchangeBind(label, source, key, Arguments: arguments),
            TopologyOperation.UnbindExchange => new ExchangeUnbind(label, source, key, Arguments: arguments),
            _ => throw ReplyCode.NotImplemented.Because($"unknown operation {change.Operation}"),
        };
        return new Declarations(host, parts.Options.Id, user, parts.Environment.NewId).Decide(method)!;
    }
}
