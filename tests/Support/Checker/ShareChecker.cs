using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>
/// A share group finishes each record once: a member accepts it, or the group gives it up and writes it to the dead-letter topic. Until a
/// member has answered a delivery, no other member gets the record.
/// </summary>
internal static class ShareChecker
{
    public static IEnumerable<Anomaly> Check(History history) =>
        history.Deliveries.GroupBy(each => (each.Group, each.Value)).SelectMany(each => OfRecord([.. each]))
            .Concat(history.Shared.SelectMany(shared => Ends(history, shared)));

    private static IEnumerable<Anomaly> OfRecord(List<Delivery> deliveries)
    {
        foreach (var first in deliveries)
        {
            if (first.Answer is not { Error: ErrorCode.None } answer) continue;
            var isFinal = answer.Type is AcknowledgeType.Accept or AcknowledgeType.Reject;
            foreach (var second in deliveries)
            {
                if (first == second) continue;
                // The acknowledgement was valid, so the first member had the record all the time.
                if (second.StartedNs > first.EndedNs && second.EndedNs < answer.StartedNs)
                    yield return new HeldByTwo(first.Group, first.Value, first.Member, second.Member, second.EndedNs);
                var isLater = second.StartedNs > answer.EndedNs;
                if (isFinal && (isLater || IsFinished(second)))
                    yield return new DeliveredAgain(first.Group, first.Value, first.Member, second.Member);
                if (!isFinal && isLater && second.Count > 0 && second.Count <= first.Count)
                    yield return new DeliveryNotCounted(first.Group, first.Value, first.Count, second.Count);
            }
        }
    }

    private static bool IsFinished(Delivery delivery) =>
        delivery.Answer is { Error: ErrorCode.None, Type: AcknowledgeType.Accept or AcknowledgeType.Reject };

    private static IEnumerable<Anomaly> Ends(History history, SharedTopic shared)
    {
        var starts = history.Logs.GroupBy(log => log.Partition).ToDictionary(logs => logs.Key, logs => logs.Max(log => log.Start));
        var accepted = history.Deliveries.Where(each => each.Group == shared.Group && each.Answer?.Type is AcknowledgeType.Accept)
            .ToLookup(each => each.Value, each => each.Answer!.Error);
        foreach (var sent in history.Produced)
        {
            if (sent.Acknowledged is not { } ack || ack.Partition.Topic != shared.Topic) continue;
            var isDiscarded = shared.Discarded.Contains(sent.Value);
            if (isDiscarded && accepted[sent.Value].Contains(ErrorCode.None))
                yield return new AcceptedAndDiscarded(shared.Group, sent.Value);
            // Without an offset the record may have been deleted.
            var start = Offset.Max(starts.GetValueOrDefault(ack.Partition), shared.MayBeDeleted.GetValueOrDefault(ack.Partition));
            var mayBeDeleted = start > Offset.Max(ack.Offset, Offset.Zero);
            if (!isDiscarded && !mayBeDeleted && accepted[sent.Value].All(error => error is ErrorCode.InvalidRecordState))
                yield return new NeverFinished(shared.Group, ack.Partition, ack.Offset, sent.Value);
        }
    }
}
