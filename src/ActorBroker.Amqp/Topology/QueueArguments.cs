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

    public static bool IsDurable(QueueDeclare declare) => declare is { Durable: true, Exclusive: false };

    public static QueueSettings SettingsOf(QueueDeclare declare, Arguments arguments)
    {
        arguments.Refuse("x-max-length-bytes", "x-max-age", "x-stream-max-segment-size-bytes", "x-message-deduplication");
        if (arguments.Text(Type, Classic, Quorum) == Quorum && (!IsDurable(declare) || declare.AutoDelete || declare.Queue.Length == 0))
            throw arguments.Invalid(Type, "a quorum queue is durable, has a name, and is neither exclusive nor auto-delete");
        arguments.Number(ConsumerTimeout, min: 1, RecordMaker.MaxTtlMs);
        arguments.Number("x-max-priority", max: byte.MaxValue); // The broker has no priorities, but frameworks set them by default.
        var settings = new QueueSettings(
            declare.AutoDelete,
            ExpiresMs: arguments.Number("x-expires", min: 1, RecordMaker.MaxTtlMs) ?? -1,
            MessageTtlMs: arguments.Number("x-message-ttl", max: RecordMaker.MaxTtlMs) ?? -1,
            MaxLength: arguments.Number("x-max-length") ?? -1,
            RejectsPublish: arguments.Text("x-overflow", "drop-head", "reject-publish") == "reject-publish",
            DeliveryLimit: arguments.Number("x-delivery-limit", min: -1) ?? -1,
            SingleActiveConsumer: arguments.Flag("x-single-active-consumer"),
            DeadLetterExchange: arguments.Text("x-dead-letter-exchange"),
            DeadLetterKey: arguments.Text(DeadLetterKey))
        {
            KeepsDeadLetters = arguments.Text("x-dead-letter-strategy", "at-most-once", "at-least-once") == "at-least-once",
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

    public static int PriorityOf(FieldTable ofConsumer, string subject)
    {
        var arguments = new Arguments(ofConsumer, subject);
        arguments.Refuse("x-stream-offset", "x-stream-filter");
        return int.CreateSaturating(arguments.Number("x-priority", min: long.MinValue) ?? 0);
    }

    public static TimeSpan? ConsumerTimeoutOf(QueueImage queue) =>
        long.TryParse(Arguments.Find(queue.Declaration, ConsumerTimeout), out var ms) ? TimeSpan.FromMilliseconds(ms) : null;

    public static bool CountsReturns(QueueImage queue) => queue.Settings.DeliveryLimit >= 0 || TypeOf(queue.Declaration) == Quorum;

    private static string TypeOf(string declaration) => Arguments.Find(declaration, Type) ?? Classic;
}
