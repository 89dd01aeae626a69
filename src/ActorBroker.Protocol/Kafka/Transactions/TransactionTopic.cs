namespace ActorBroker.Protocol.Kafka;

/// <summary>Partitions of a topic in the requests and responses about transactions.</summary>
public readonly record struct TransactionTopic(string Name, int[] Partitions)
{
    internal static TransactionTopic[] ReadAll(ref WireReader wire, bool flexible)
    {
        var topics = new List<TransactionTopic>();
        var nameBytes = wire.NameBytes;
        for (var left = wire.ArrayLength(flexible); left > 0; left--)
        {
            topics.Add(new(wire.String(flexible), wire.Int32Array(flexible)));
            wire.NameBytes = nameBytes;
            if (flexible) wire.SkipTags();
        }
        return [.. topics];
    }

    internal static void WriteAll(WireWriter wire, TransactionTopic[] topics, bool flexible)
    {
        wire.ArrayLength(topics.Length, flexible);
        foreach (var topic in topics)
        {
            wire.String(topic.Name, flexible);
            wire.Int32Array(topic.Partitions, flexible);
            if (flexible) wire.NoTags();
        }
    }
}

/// <summary>The results of a topic's partitions.</summary>
public readonly record struct TransactionTopicResult(string Name, TransactionPartitionResult[] Partitions)
{
    internal static TransactionTopicResult[] ReadAll(ref WireReader wire, bool flexible)
    {
        var topics = new List<TransactionTopicResult>();
        for (var left = wire.ArrayLength(flexible); left > 0; left--)
        {
            var name = wire.String(flexible);
            var partitions = new List<TransactionPartitionResult>();
            for (var partitionsLeft = wire.ArrayLength(flexible); partitionsLeft > 0; partitionsLeft--)
            {
                partitions.Add(new(wire.Int32(), wire.ErrorCode()));
                if (flexible) wire.SkipTags();
            }
            if (flexible) wire.SkipTags();
            topics.Add(new(name, [.. partitions]));
        }
        return [.. topics];
    }

    internal static void WriteAll(WireWriter wire, TransactionTopicResult[] topics, bool flexible)
    {
        wire.ArrayLength(topics.Length, flexible);
        foreach (var topic in topics)
        {
            wire.String(topic.Name, flexible);
            wire.ArrayLength(topic.Partitions.Length, flexible);
            foreach (var partition in topic.Partitions)
            {
                wire.Int32(partition.Index);
                wire.ErrorCode(partition.ErrorCode);
                if (flexible) wire.NoTags();
            }
            if (flexible) wire.NoTags();
        }
    }
}

public readonly record struct TransactionPartitionResult(int Index, ErrorCode ErrorCode);
