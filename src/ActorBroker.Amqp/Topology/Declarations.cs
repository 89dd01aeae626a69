using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Topology;

/// <summary>
/// Validates queue and exchange methods against the metadata. Frameworks redeclare their topology on every startup, so declaring something
/// that already exists does not involve the controller.
/// </summary>
/// <param name="self">This broker, which has the temporary queues of its clients.</param>
/// <param name="user">The user for whose limits new queues and exchanges count.</param>
internal sealed class Declarations(VirtualHost host, BrokerId self, string user, Func<UInt128> newId)
{
    public const string Delayed = "x-delayed-message";

    private const string DelayedType = "x-delayed-type", Alternate = "alternate-exchange";

    /// <summary>A declaration starts again if it meets the deletion of its queue, which is usual with auto-delete.</summary>
    private const int MaxAttempts = 5;

    private readonly Bindings _bindings = new(host, user);

    public static bool IsReserved(string label) => label.StartsWith("amq.", StringComparison.Ordinal);

    /// <returns>Null if the method is not about queues, exchanges or bindings.</returns>
    /// <exception cref="AmqpException">The method is refused. Each later step can also refuse it.</exception>
    public Step? Decide(Method method) => method switch
    {
        QueueDeclare { Queue: var label } when label == RecordMaker.DirectReply || VirtualHost.IsReplyAddress(label) =>
            new Step.Answer(new QueueDeclareOk(label, 0, 1)),
        QueueDeclare { Passive: true } declare => Declare(declare, host.OrLastQueue(declare.Queue), attempt: 1),
        QueueDeclare declare => Declare(declare, declare.Queue.Length > 0 ? declare.Queue : $"amq.gen-{newId():x32}", attempt: 1),
        QueueDelete delete => Delete(delete),
        QueuePurge purge => Purge(host.QueueToRead(purge.Queue)),
        ExchangeDeclare declare => Declare(declare),
        ExchangeDelete delete => Delete(delete),
        QueueBind b => _bindings.OfQueue(binds: true, b.Exchange, b.Queue, b.Key, b.Arguments, new QueueBindOk()),
        QueueUnbind b => _bindings.OfQueue(binds: false, b.Exchange, b.Queue, b.Key, b.Arguments, new QueueUnbindOk()),
        ExchangeBind b =>
            _bindings.Decide(binds: true, b.Source, Bindings.NotDefault(b.Destination), b.Key, b.Arguments, new ExchangeBindOk()),
        ExchangeUnbind b =>
            _bindings.Decide(binds: false, b.Source, Bindings.NotDefault(b.Destination), b.Key, b.Arguments, new ExchangeUnbindOk()),
        _ => null,
    };

    private static void CheckNotReserved(string kind, string label)
    {
        if (IsReserved(label)) throw ReplyCode.AccessRefused.Because($"{kind} name '{label}' contains reserved prefix 'amq.*'");
    }

    private Step Declare(QueueDeclare declare, string label, int attempt)
    {
        var resource = Resource.Queue(label);
        if (attempt > MaxAttempts) throw host.NotFound(resource);
        host.CheckDeclare(resource, isNew: !declare.Passive && host.Image.Queue(host.NameOf(label)) is null);
        var arguments = new Arguments(declare.Arguments, host.Describe(resource));
        if (host.FindQueue(label) is not { } queue) return Create();
        if (!declare.Passive && declare.Exclusive != queue.Owner.Length > 0) throw host.Locked(label);
        if (!declare.Passive) QueueArguments.CheckSame(declare, arguments, queue);
        if (!MirroredTopics.IsAboutToOpen(host.Image, queue.Name)) CheckNotMirrored(queue, "use it yet");
        return new Step.Ask(queue, QueueOperation.Count, null, answer =>
            answer.Error == QueueError.NotFound ? Create() : Declared(MessagesOf(queue, answer), answer.Consumers));

        Step Create()
        {
            var created = declare.Passive ? throw host.NotFound(resource) : NewQueue(declare, resource);
            return new Step.Change(
                new ControllerCommand.DeclareQueue(created) { MayAdopt = host.MayAdopt(resource) },
                $"creation of {host.Describe(resource)}",
                () => host.Image.Queue(created.Name) is { } now && now.Id != created.Id
                    ? Declare(declare, label, attempt + 1)
                    : Declared(0, 0));
        }

        Step Declared(int messages, int consumers) => new Step.Answer(new QueueDeclareOk(host.LastQueue = label, messages, consumers));
    }

    private QueueImage NewQueue(QueueDeclare declare, Resource queue)
    {
        host.Check(Permission.CreateTopic, queue);
        CheckNotReserved("queue", declare.Queue);
        var arguments = new Arguments(declare.Arguments, host.Describe(queue));
        var settings = QueueArguments.SettingsOf(declare, arguments);
        if (settings.DeadLetterExchange is { } exchange)
        {
            host.Check(Permission.ReadTopic, queue);
            host.Check(
                Permission.WriteTopic,
                exchange.Length > 0 ? Resource.Exchange(exchange)
                : settings.DeadLetterKey is { } key ? Resource.Queue(key) : Resource.Exchange("amq.default"));
        }

        return new(
            host.NameOf(queue.Label), new(newId()), host.Name, queue.Label, QueueArguments.IsDurable(declare) ? BrokerId.None : self, user,
            declare.Exclusive ? host.Owner : "", settings, arguments.Declaration);
    }

    private Step Delete(QueueDelete delete)
    {
        var resource = Resource.Queue(host.OrLastQueue(delete.Queue));
        host.Check(Permission.DeleteTopic, resource);
        if (host.FindQueue(resource.Label) is not { } queue) return new Step.Answer(new QueueDeleteOk(0));
        var operation = (delete.IfUnused, delete.IfEmpty) switch
        {
            (true, true) => QueueOperation.DeleteIfUnusedAndEmpty,
            (true, false) => QueueOperation.DeleteIfUnused,
            (false, true) => QueueOperation.DeleteIfEmpty,
            _ => QueueOperation.Delete,
        };
        var what = $"deletion of {host.Describe(resource)}";
        if (operation is not QueueOperation.Delete) CheckNotMirrored(queue, "check whether it is empty or unused");
        // A queue without a leader holds up its publishers, so an operator must be able to remove it. A mirrored queue doesn't run.
        if (operation is QueueOperation.Delete
            && (QueuePlace.Of(queue, host.Image) is { Address.Broker.IsNone: true } || host.Image.MirrorOf(queue.Name) is not null))
            return new Step.Change(
                new ControllerCommand.DeleteQueue(queue.Name, queue.Id), what, () => new Step.Answer(new QueueDeleteOk(0)));
        return new Step.Ask(queue, operation, what, answer =>
            new Step.Answer(new QueueDeleteOk(answer.Error == QueueError.NotFound ? 0 : MessagesOf(queue, answer))));
    }

    private Step.Ask Purge(QueueImage queue)
    {
        CheckNotMirrored(queue, "purge it");
        return new(
            queue, QueueOperation.Purge, $"purge of {host.Describe(Resource.Queue(queue.Label))}",
            answer => new Step.Answer(new QueuePurgeOk(MessagesOf(queue, answer))));
    }

    private void CheckNotMirrored(QueueImage queue, string action)
    {
        if (host.Image.MirrorOf(queue.Name) is { } mirror)
            throw ReplyCode.PreconditionFailed.Because(
                $"{host.Describe(Resource.Queue(queue.Label))} is still being copied by mirror '{mirror}', so you can't {action}");
    }

    private int MessagesOf(QueueImage queue, QueueResponse answer) =>
        host.ErrorOf(queue, answer) is { } error ? throw error : int.CreateSaturating(answer.Messages);

    private Step Declare(ExchangeDeclare declare)
    {
        var arguments = new Arguments(declare.Arguments, host.Describe(Resource.Exchange(declare.Exchange)));
        var wanted = declare.Passive ? null : ExchangeOf(declare, arguments);
        var resource = Bindings.NotDefault(declare.Exchange);
        var current = host.FindExchange(declare.Exchange);
        host.CheckDeclare(resource, isNew: wanted is not null && current is null);
        if (current is not null) return Compare(current);
        if (wanted is null) throw host.NotFound(resource);
        CheckNotReserved("exchange", declare.Exchange);
        if (Arguments.Find(wanted.Declaration, Alternate) is { } alternate)
        {
            host.Check(Permission.ReadTopic, resource);
            host.Check(Permission.WriteTopic, Bindings.NotDefault(alternate));
        }

        return new Step.Change(
            new ControllerCommand.DeclareExchange(wanted, new(newId())), $"creation of {host.Describe(resource)}",
            () => Compare(host.FindExchange(declare.Exchange) ?? wanted));

        Step Compare(ExchangeImage exchange)
        {
            if (wanted is null) return new Step.Answer(new ExchangeDeclareOk());
            arguments.CheckSame("type", declare.Type, exchange.Delays ? Delayed : Exchange.TypeNames[(int)exchange.Type]);
            arguments.CheckSame("durable", wanted.IsDurable, exchange.IsDurable);
            arguments.CheckSame("auto_delete", wanted.AutoDelete, exchange.AutoDelete);
            arguments.CheckSame("internal", wanted.IsInternal, exchange.IsInternal);
            arguments.CheckSame(exchange.Declaration);
            return new Step.Answer(new ExchangeDeclareOk());
        }
    }

    private ExchangeImage ExchangeOf(ExchangeDeclare declare, Arguments arguments)
    {
        arguments.RejectUnsupported(ArgumentScope.Exchange);
        var delays = declare.Type == Delayed;
        var typeName = delays ? arguments.Text(DelayedType) ?? throw arguments.Invalid(DelayedType,
            "the argument is required") : declare.Type;
        var type = Exchange.TypeNames.IndexOf(typeName);
        if (type < 0) throw ReplyCode.PreconditionFailed.Because($"unknown exchange type '{typeName}'");
        Target? alternate = arguments.Text(Alternate) is { } label ? new(TargetKind.Exchange, host.NameOf(label)) : null;
        return new(
            host.NameOf(declare.Exchange), host.Name, declare.Exchange, (ExchangeType)type, alternate, declare.Durable, declare.AutoDelete,
            declare.Internal, delays, user, arguments.Declaration);
    }

    private Step Delete(ExchangeDelete delete)
    {
        var resource = Bindings.NotDefault(delete.Exchange);
        var done = new Step.Answer(new ExchangeDeleteOk());
        if (IsReserved(delete.Exchange)) throw ReplyCode.AccessRefused.Because($"deletion of system {host.Describe(resource)} not allowed");
        host.Check(Permission.DeleteTopic, resource);
        if (host.FindExchange(delete.Exchange) is not { } exchange) return done;
        if (delete.IfUnused && !exchange.Bindings.IsEmpty) throw ReplyCode.PreconditionFailed.Because($"{host.Describe(resource)} in use");
        return new Step.Change(
            new ControllerCommand.DeleteExchange(exchange.Name, delete.IfUnused), $"deletion of {host.Describe(resource)}", () => done);
    }
}
