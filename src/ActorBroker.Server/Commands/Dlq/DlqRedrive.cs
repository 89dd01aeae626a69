using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq redrive</c> sends dead letters back to the topics from which they came.</summary>
/// <remarks>Each writer of a dead-letter topic can name any origin, and the command writes with the rights of an administrator. So with
/// ACLs the administrator names the permitted topics. Without ACLs a forged origin gains nothing, because its writer may write to each
/// topic.</remarks>
internal static class DlqRedrive
{
    /// <summary>The committed offsets of this group are the position of the command in each dead-letter topic.</summary>
    public const string Group = "actorbroker-redrive";

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "redrive",
            $"Send records back to their topics. The group {Group} has the position, so the next run sends only new records");
        var dryRun = command.Switch("--dry-run", "Only count the records for each topic");
        var to = command.Flag<string[]>("--to", "A topic that may get records; may be repeated. Needed with ACLs", "TOPIC");
        var skipOthers = command.Switch("--skip-others", "Skip for good the records that name another topic than those of --to");
        var topic = Names.One(command, "TOPIC", "The dead-letter topic", "-t");
        return command.Runs(async (client, _, cancellation) =>
        {
            var (name, named) = (topic.Required, to.Value);
            if (skipOthers.Value && named.Length == 0) throw new UsageException($"{skipOthers.Name} needs {to.Name}");
            var range = await (await TopicRange.OfAsync(client, name, cancellation)).AfterAsync(Group, cancellation);
            var origins = await CountAsync(io, range, name, cancellation);
            var trustsAll = named.Length == 0 && !await HasAclsAsync(client, cancellation);
            var others = origins.Where(origin => !trustsAll && !named.Contains(origin.Key)).ToList();
            foreach (var (other, count) in others)
            {
                origins.Remove(other);
                io.Error.WriteLine($"{count} records of {name} claim to come from {other}, which {to.Name} does not name");
            }
            if (others.Count > 0 && !skipOthers.Value && !dryRun.Value)
                throw new InvalidDataException(
                    $"No record was sent, because each writer of {name} can forge an origin. Name the right topics by {to.Name}, "
                    + $"and add {skipOthers.Name} to skip the other records");
            if (!dryRun.Value) await SendAsync(range, origins, cancellation);
            io.Error.WriteLine(
                $"{origins.Values.Sum()} records of {name} {(dryRun.Value ? "would be" : "were")} sent back"
                + string.Concat(origins.Select(origin => $"\n  {origin.Value} to {origin.Key}")));
        });
    }

    /// <summary>Counts the records that can go to each topic, and reports those that can't be sent.</summary>
    private static async Task<SortedDictionary<string, long>> CountAsync(
        CommandIo io, TopicRange range, string name, CancellationToken cancellation)
    {
        var (origins, exists) = (new SortedDictionary<string, long>(StringComparer.Ordinal), new Dictionary<string, bool>());
        var isDeadLetterTopic = false;
        await foreach (var record in range.ReadAsync(cancellation))
        {
            var origin = DeadLetterTopics.HeaderOf(record, DeadLetterNames.Topic);

            // The dead-letter topics of the .NET client have no config that marks them.
            isDeadLetterTopic = isDeadLetterTopic || origin is not null
                || (await DeadLetterTopics.AcceptingAsync(range.Client, [name], cancellation)).Count > 0;
            if (!isDeadLetterTopic)
                throw new InvalidDataException(
                    $"{name} is no dead-letter topic: it does not have {TopicConfigs.AcceptsDeadLetters}=true, "
                    + $"and {record.Partition}@{record.Offset} has no header {DeadLetterNames.Topic}. See: actorbroker dlq list");
            var obstacle = origin is null ? $"has no header {DeadLetterNames.Topic}"
                : !HasCopy(record) ? "has no copy of the record"
                : TopicNames.Problem(origin) is not null ? "has an origin that is no topic's name"
                : !await ExistsAsync(origin) ? $"came from {origin}, which does not exist,"
                : range.Client.Metadata.Topic(origin) is { } target && ManagedTopics.ProblemWithRedriveTo(target) is { } problem
                    ? $"can't be sent back ({problem})"
                : null;
            if (obstacle is null) origins[origin!] = origins.GetValueOrDefault(origin!) + 1;
            // An error would block all later records.
            else io.Error.WriteLine($"{record.Partition}@{record.Offset} {obstacle} and is skipped");
        }
        return origins;

        async Task<bool> ExistsAsync(string origin)
        {
            if (!exists.TryGetValue(origin, out var known))
                exists[origin] = known = (await new TopicAdmin(range.Client).ListAsync([origin], cancellation)).Topic(origin)
                    is not { ErrorCode: ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException };
            return known;
        }
    }

    private static async Task SendAsync(TopicRange range, SortedDictionary<string, long> origins, CancellationToken cancellation)
    {
        var options = new ProducerOptions(range.Client.Options.Settings) { Acks = -1, AsOwner = true };
        await using var producer = new RecordProducer(range.Client, options);
        var hasRecords = false;
        await foreach (var record in range.ReadAsync(cancellation))
        {
            hasRecords = true;
            if (DeadLetterTopics.HeaderOf(record, DeadLetterNames.Topic) is not { } origin || !origins.ContainsKey(origin)
                || !HasCopy(record))
                continue;
            var headers = Array.FindAll(
                record.Headers,
                h => !h.Key.StartsWith(DeadLetterNames.Prefix, StringComparison.Ordinal) && !DeliveryHeaders.IsDelay(h.Key));
            await producer.SendAsync((record with { Key = KeyOf(record) }).To(origin) with { Headers = headers }, cancellation);
        }
        await producer.FlushAsync(cancellation);
        if (producer.Failure is { } failure) throw failure;

        // If the user names an empty queue with retention.consumed by mistake, an offset of this group would keep its records forever.
        if (hasRecords) await GroupOffsets.CommitAsync(new(range.Client, Group), Committer.NoMember, range.Ends, cancellation);
    }

    /// <summary>True if the letter has a copy of the record. With <c>errors.deadletterqueue.copy.record.enable=false</c> a letter has only
    /// headers, and in a compacted topic its origin as key and value.</summary>
    private static bool HasCopy(ConsumedRecord record) =>
        KeyOf(record) is not null || (record.Value is { } value && (record.Key is null || !value.SequenceEqual(record.Key)));

    /// <summary>Returns the record's own key. In a compacted topic, the broker gives a letter without a key its origin as the
    /// key.</summary>
    private static byte[]? KeyOf(ConsumedRecord letter)
    {
        var origin = DeadLetterInfo.Read(letter.Headers)?.OriginKey();
        return origin.AsSpan().SequenceEqual(letter.Key) ? null : letter.Key;
    }

    private static async Task<bool> HasAclsAsync(KafkaClient client, CancellationToken cancellation)
    {
        try
        {
            await new AclAdmin(client).ListAsync(AclFilter.All with { ResourceTypeFilter = AclResourceType.Cluster }, cancellation);
            return true;
        }
        catch (KafkaException e)
        {
            return e.Code != ErrorCode.SecurityDisabled;
        }
    }
}
