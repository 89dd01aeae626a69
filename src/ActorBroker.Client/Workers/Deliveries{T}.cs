using Akka.Actor;
using Akka.Delivery;
using Akka.Event;

namespace ActorBroker.Client.Workers;

/// <summary>Makes the messages that workers get, and finds the workers that ignore them.</summary>
internal sealed class Deliveries<T>(DeliveryOptions options)
{
    /// <summary>The log names a record that is not confirmed after this many seconds.</summary>
    public const int SilentSeconds = 30;

    private string TypeName => $"ConsumerController.Delivery<{(options.DeliversRecords ? $"Record<{typeof(T).Name}>" : typeof(T).Name)}>";

    /// <param name="partition">The name of the partition, such as <c>orders-3</c>.</param>
    public object Of(Record<T> record, string partition, IActorRef confirmTo) => options.DeliversRecords
        ? new ConsumerController.Delivery<Record<T>>(record, confirmTo, partition, record.Offset)
        : new ConsumerController.Delivery<T>(record.Value!, confirmTo, partition, record.Offset);

    /// <summary>Fails a delivery for which its recipient has no handler. Akka.NET itself logs that only at the level INFO.</summary>
    /// <param name="owner">Only deliveries that are confirmed to this actor or its descendants count, on whichever node these run.</param>
    public void FailIfIgnored(UnhandledMessage ignored, IActorRef owner, ILoggingAdapter log)
    {
        var confirmTo = (ignored.Message as ConsumerController.Delivery<T>)?.ConfirmTo
            ?? (ignored.Message as ConsumerController.Delivery<Record<T>>)?.ConfirmTo;
        var names = owner.Path.Elements;
        if (confirmTo is null || !confirmTo.Path.Elements.Take(names.Count).SequenceEqual(names)) return;
        var problem = $"{ignored.Recipient.Path} is ignoring records: it has no handler for {TypeName}";
        log.Error("{0}", problem);
        confirmTo.Tell(new Status.Failure(new InvalidOperationException(problem)));
    }

    public void ReportSilence(string partition, long offset, ILoggingAdapter log) => log.Warning(
        "{0} at offset {1} is still unconfirmed after {2} seconds and will fail after {3}. Workers must reply to each {4} with "
        + "ConfirmTo.Tell(ConsumerController.Confirmed.Instance)",
        partition, offset, SilentSeconds, options.ConfirmTimeout, TypeName);
}
