using System.Collections.Immutable;
using System.Text;
using ActorBroker.Appending;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Security.Acls;
using ActorBroker.Transactions;

namespace ActorBroker.Kafka.Handlers.Appending;

/// <summary>Starts Produce requests, the only ones that are pipelined on a connection.</summary>
internal interface IProduceHandler : IApiPermissions
{
    /// <summary>
    /// Sends the batches to the replicas and returns without waiting for them. Calls <see cref="PendingProduce.Expect"/> first.
    /// </summary>
    /// <param name="body">A reader at the start of the request's body.</param>
    /// <param name="permissions">The client's permissions. Null means that the client may write to all topics.</param>
    /// <exception cref="WireException">The request is malformed, and no replica has received a batch.</exception>
    void Start(PendingProduce request, WireReader body, ClientPermissions? permissions);
}

/// <summary>Passes each batch to the appender on the connection's thread, without copying it.</summary>
/// <param name="failure">See <see cref="Hosting.BrokerEnvironment.ProduceFailure"/>.</param>
internal sealed class ProduceHandler(LocalReplicas replicas, LogAppender appender, Func<string, ErrorCode>? failure = null)
    : IProduceHandler
{
    /// <summary>The first version that allows zstd (KIP-110).</summary>
    private const short FirstVersionWithZstd = 7;

    /// <summary>From this version on, the first batch adds the partition to the transaction, not AddPartitionsToTxn (KIP-890).</summary>
    private const short FirstVersionThatAddsPartition = 12;

    private const short FirstVersionWithTopicIds = 13;

    /// <summary>One kilobyte of zstd can hold 32 MiB of records. When a request's batches have expanded to this many bytes, plus
    /// <see cref="ScanRatio"/> for each byte of the request, its other batches get a retriable error.</summary>
    private const long ScanBytes = 32 << 20;

    private const long ScanRatio = 64;

    public ApiKey Key => ApiKey.Produce;

    /// <summary>The appender checks these permissions for each batch, the second one only for a transactional batch.</summary>
    public ImmutableArray<Need> Needs => [LogAppender.Write, LogAppender.WriteTransaction];

    public void Start(PendingProduce request, WireReader body, ClientPermissions? permissions)
    {
        var produce = new ProduceRequestReader(body, request.Version);
        var partitions = produce.CountPartitions(out var asOwner); // It throws for a malformed request, before any batch is appended.
        request.Expect(partitions, produce.Acks, TimeSpan.FromMilliseconds(Math.Max(produce.TimeoutMs, 0)));
        var scanBytesLeft = ScanBytes + (ScanRatio * request.Frame.Length);
        while (produce.NextTopic())
        {
            request.AddTopic(produce.TopicName, produce.TopicId, produce.PartitionCount);
            string? name = null;
            while (produce.NextPartition())
            {
                var part = request.AddPartition(produce.PartitionIndex);
                var isHere = request.Version >= FirstVersionWithTopicIds
                    ? replicas.TryFind(produce.TopicId, produce.PartitionIndex, out var replica)
                    : replicas.TryFind(produce.TopicNameUtf8, produce.PartitionIndex, out replica);
                if (scanBytesLeft < 0) part.Refusal = ErrorCode.RequestTimedOut;
                else if (isHere && failure is not null) part.Refusal = failure(replica!.Partition.Topic);
                if (isHere) Append(part, request, produce, replica!, permissions, asOwner);
                else part.Refused(WhyMissing(name ??= NameOf(produce, request.Version), produce.PartitionIndex, permissions));
                scanBytesLeft -= part.ScannedBytes;
            }
        }
    }

    private void Append(
        PartitionAppend part, PendingProduce request, in ProduceRequestReader produce, LocalReplica replica, ClientPermissions? permissions,
        bool asOwner)
    {
        var batch = produce.Records is { } range ? request.Frame.Memory.Slice(range.Start, range.Length) : default;
        part.Batch = batch;
        part.Acks = request.Acks;
        part.Timeout = request.Timeout;
        part.TransactionalId = produce.TransactionalId;
        part.AddsPartition = request.Version >= FirstVersionThatAddsPartition;
        if (request.Version < FirstVersionWithZstd && LogAppender.CheckPermission(permissions, replica.Partition.Topic).IsNone
            && RecordBatchHeader.TryRead(batch.Span, out var header) && header.Attributes.Codec == CompressionCodec.Zstd)
            part.Refused(ErrorCode.UnsupportedCompressionType, "zstd requires Produce version 7 or later");
        else if (TransactionalIds.IsForBroker(produce.TransactionalId))
            part.Refused(ErrorCode.InvalidRequest, "The transactional ID is reserved for the broker.");
        else if (!TopicKinds.Of(replica.Rules.Kind).Allows(TopicOperation.Produce, asOwner)) part.Refused(WhyManaged(replica, permissions));
        else appender.Append(part, replica, permissions);
    }

    /// <summary>Does not reveal the owner to a client that may not write to the topic.</summary>
    private BatchError WhyManaged(LocalReplica replica, ClientPermissions? permissions)
    {
        var topic = replica.Partition.Topic;
        if (LogAppender.CheckPermission(permissions, topic) is { IsNone: false } forbidden) return forbidden;
        // The replica learns of a new kind a moment before the image is published, and then the error has no message.
        return new(ErrorCode.InvalidTopicException, TopicKinds.ProblemWith(replicas.Metadata.Current, topic, TopicOperation.Produce));
    }

    /// <returns>Null if the request has the id of a topic that does not exist.</returns>
    private string? NameOf(in ProduceRequestReader produce, short version) => version >= FirstVersionWithTopicIds
        ? replicas.Metadata.Current.Topic(produce.TopicId)?.Name
        : Encoding.UTF8.GetString(produce.TopicNameUtf8);

    /// <summary>Does not reveal whether the topic exists to a client that may not write to it.</summary>
    private BatchError WhyMissing(string? topic, int partition, ClientPermissions? permissions) =>
        topic is null ? new(ErrorCode.UnknownTopicId, null)
        : LogAppender.CheckPermission(permissions, topic) is { IsNone: false } forbidden ? forbidden
        : new(replicas.WhyMissing(topic, partition), null);
}
