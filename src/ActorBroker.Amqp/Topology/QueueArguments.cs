using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Metadata;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Topology;

/// <summary>The meaning of the arguments of queues and consumers.</summary>
internal static class QueueArguments
{
    private const string Type = "x-queue-type", Classic = "classic", Quorum = "quorum";
    private const string ConsumerTimeout = "x-consumer-timeout", DeadLetterKey = "x-dead-letter-routing-key";
    private const string MaxPriority = "x-max-priority";
    private const string RejectPublish = "reject-publish";
    private const string RejectPublishDlx = "reject-publish-dlx";

    public static bool IsDurable(QueueDeclare declare) => declare is { Durable: true, Exclusive: false };

    public static QueueSettings SettingsOf(QueueDeclare declare, Arguments arguments)
    {
        arguments.RejectUnsupported(ArgumentScope.Queue);
        var isQuorum = arguments.Text(Type, Classic, Quorum) == Quorum;
        if (isQuorum && (!IsDurable(declare) || declare.AutoDelete || declare.Queue.Length == 0))
            throw arguments.Invalid(Type, "a quorum queue must be durable and named, and can't be exclusive or auto-delete");
        arguments.Number(ConsumerTimeout, min: 1, RecordMaker.MaxTtlMs);
        var maxPriority = arguments.Number(MaxPriority, max: byte.MaxValue);
        if (isQuorum && maxPriority is not null) throw arguments.Invalid(MaxPriority, "a quorum queue always has two priorities");
        var overflow = arguments.Text("x-overflow", "drop-head", RejectPublish, RejectPublishDlx);
        var settings = new QueueSettings(
            declare.AutoDelete,
            ExpiresMs: arguments.Number("x-expires", min: 1, RecordMaker.MaxTtlMs) ?? -1,
            MessageTtlMs: arguments.Number("x-message-ttl", max: RecordMaker.MaxTtlMs) ?? -1,
            MaxLength: arguments.Number("x-max-length") ?? -1,
            RejectsPublish: overflow is RejectPublish or RejectPublishDlx,
            DeliveryLimit: arguments.Number("x-delivery-limit", min: -1) ?? -1,
            SingleActiveConsumer: arguments.Flag("x-single-active-consumer"),
            DeadLetterExchange: arguments.Text("x-dead-letter-exchange"),
            DeadLetterKey: arguments.Text(DeadLetterKey))
        {
            KeepsDeadLetters = arguments.Text("x-dead-letter-strategy", "at-most-once", "at-least-once") == "at-least-once",
            MaxBytes = arguments.Number("x-max-length-bytes") ?? -1,
            DeadLettersRejected = overflow is RejectPublishDlx,
            MaxPriority = (int)(maxPriority ?? 0),
            HasHighPriority = isQuorum,
        };
        return settings is { DeadLetterExchange: null, DeadLetterKey: not null }
            ? throw arguments.Invalid(DeadLetterKey, "routing_key_but_no_dlx_defined")
            : settings;
    }

    public static void CheckSame(QueueDeclare declare, Arguments arguments, QueueImage queue)
    {
        SettingsOf(declare, arguments);
        arguments.CheckSame("durable", IsDurable(declare), queue.IsDurable);
        arguments.CheckSame("auto_delete", declare.AutoDelete, queue.Settings.AutoDelete);
        arguments.CheckSame(Type, TypeOf(arguments.Declaration), TypeOf(queue.Declaration));
        arguments.CheckSame(queue.Declaration, except: Type);
    }

    /// <returns>The consumer's priority, and its own timeout for acknowledgements or null.</returns>
    public static (int Priority, TimeSpan? Timeout) OfConsumer(FieldTable table, string subject)
    {
        var arguments = new Arguments(table, subject);
        arguments.RejectUnsupported(ArgumentScope.Consumer);
        var priority = int.CreateSaturating(arguments.Number("x-priority", min: long.MinValue) ?? 0);
        var timeoutMs = arguments.Number(ConsumerTimeout, min: 1, RecordMaker.MaxTtlMs);
        return (priority, timeoutMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null);
    }

    /// <summary>Returns the lower one of the queue's argument and its policy's value, or null if it has neither.</summary>
    public static TimeSpan? ConsumerTimeoutOf(QueueImage queue)
    {
        var ms = queue.Settings.PolicyConsumerTimeoutMs;
        if (long.TryParse(Arguments.Find(queue.Declaration, ConsumerTimeout), out var declared)) ms = Math.Min(declared, ms ?? declared);
        return ms is null ? null : TimeSpan.FromMilliseconds(ms.Value);
    }

    public static bool CountsReturns(QueueImage queue) => queue.Settings.DeliveryLimit >= 0 || queue.IsQuorum();

    private static string TypeOf(string declaration) => Arguments.Find(declaration, Type) ?? Classic;
}
