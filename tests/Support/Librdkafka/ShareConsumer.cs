using System.Runtime.InteropServices;
using System.Text;
using Confluent.Kafka;

namespace ActorBroker.Tests.Support.Librdkafka;

/// <summary>A share consumer of librdkafka (KIP-932), which Confluent.Kafka has no API for. Not thread-safe.</summary>
/// <remarks>The methods throw <see cref="KafkaException"/> for errors of librdkafka and of brokers.</remarks>
internal sealed partial class ShareConsumer : IDisposable
{
    /// <summary>With RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE.</summary>
    private const int WithoutClose = 8;

    private static readonly TimeSpan DestroyTimeout = TimeSpan.FromSeconds(10);

    private nint _handle;

    public enum Acknowledgement
    {
        Accept = 1,
        Release = 2,
        Reject = 3,
    }

    /// <param name="configs">Of librdkafka, by name. <c>share.acknowledgement.mode</c> is <c>implicit</c>, or <c>explicit</c>.</param>
    public ShareConsumer(string bootstrap, string group, string topic, params (string Name, string Value)[] configs)
        : this([("bootstrap.servers", bootstrap), ("group.id", group), .. configs], [topic])
    {
    }

    /// <exception cref="InvalidOperationException">librdkafka refuses a setting.</exception>
    public ShareConsumer(IEnumerable<(string Name, string Value)> configs, IEnumerable<string> subscription)
    {
        var conf = ConfNew();
        var error = new byte[512];
        foreach (var (name, value) in configs)
            if (ConfSet(conf, name, value, error, error.Length) != 0) throw new InvalidOperationException(TextOf(error));
        _handle = ConsumerNew(conf, error, error.Length);
        if (_handle == 0) throw new InvalidOperationException(TextOf(error));
        var topics = ListNew(1);
        foreach (var topic in subscription) ListAdd(topics, topic, -1);
        var refused = Subscribe(_handle, topics);
        ListDestroy(topics);
        Check(refused);
    }

    public readonly record struct Received(ConsumeResult<byte[]?, byte[]?> Record)
    {
        public string Value => Encoding.UTF8.GetString(Record.Message.Value ?? []);
    }

    /// <summary>With implicit acknowledgement, this accepts the records of the last call.</summary>
    public List<Received> Poll(int timeoutMs = 200)
    {
        nint messages = 0;
        Check(Poll(_handle, timeoutMs, ref messages));
        try
        {
            var received = new List<Received>();
            for (nuint i = 0; i < MessagesCount(messages); i++) received.Add(new(Read(MessagesGet(messages, i))));
            return received;
        }
        finally
        {
            MessagesDestroy(messages);
        }
    }

    /// <summary>With explicit acknowledgement, each record of a call must be acknowledged before the next call.</summary>
    public void Acknowledge(Received received, Acknowledgement type) =>
        Check(AcknowledgeOffset(_handle, received.Record.Topic, received.Record.Partition.Value, received.Record.Offset.Value, (int)type));

    /// <summary>Returns when the brokers have stored or refused the acknowledgements.</summary>
    /// <returns>The result for each partition with acknowledgements.</returns>
    public IReadOnlyDictionary<TopicPartition, ErrorCode> Commit()
    {
        Check(CommitSync(_handle, 30_000, out var partitions));
        var results = new Dictionary<TopicPartition, ErrorCode>();
        if (partitions == 0) return results;
        var list = Marshal.PtrToStructure<PartitionList>(partitions);
        for (var i = 0; i < list.Count; i++)
        {
            var partition = Marshal.PtrToStructure<PartitionResult>(list.Partitions + (i * Marshal.SizeOf<PartitionResult>()));
            results[new(Marshal.PtrToStringUTF8(partition.Topic), partition.Partition)] = (ErrorCode)partition.Error;
        }
        ListDestroy(partitions);
        return results;
    }

    /// <summary>Leaves the group.</summary>
    public void Dispose()
    {
        if (_handle == 0) return;
        Check(Close(_handle));
        Check(Destroy(_handle));
        _handle = 0;
    }

    /// <summary>Ends without a message to the broker, as a killed process.</summary>
    /// <exception cref="TimeoutException">The client is left behind. After broker failures, librdkafka 2.16 sometimes closes its
    /// connections and then waits forever for one of its own threads.</exception>
    public void Abandon()
    {
        var handle = _handle;
        _handle = 0;
        var destroying = Task.Factory.StartNew(
            () => DestroyFlags(handle, WithoutClose), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (!destroying.Wait(DestroyTimeout))
            throw new TimeoutException($"librdkafka did not destroy the share consumer within {DestroyTimeout.TotalSeconds} s.");
        Check(destroying.Result);
    }

    private static ConsumeResult<byte[]?, byte[]?> Read(nint handle)
    {
        var message = Marshal.PtrToStructure<Message>(handle);
        Check(message.Error);
        var time = MessageTimestamp(handle, out var timeType);
        var headers = new Headers();
        if (MessageHeaders(handle, out var all) == 0)
            for (nuint i = 0; HeaderAt(all, i, out var name, out var value, out var size) == 0; i++)
                headers.Add(Marshal.PtrToStringUTF8(name), BytesOf(value, size));
        return new()
        {
            Topic = Marshal.PtrToStringUTF8(TopicName(message.Topic)),
            Partition = message.Partition,
            Offset = message.Offset,
            Message = new()
            {
                Key = BytesOf(message.Key, message.KeyLength),
                Value = BytesOf(message.Payload, message.Length),
                Timestamp = new(time, (TimestampType)timeType),
                Headers = headers,
            },
        };
    }

    private static byte[]? BytesOf(nint bytes, nint length)
    {
        if (bytes == 0) return null;
        var copy = new byte[length];
        Marshal.Copy(bytes, copy, 0, copy.Length);
        return copy;
    }

    private static void Check(nint error)
    {
        if (error == 0) return;
        var thrown = new Error((ErrorCode)CodeOf(error), Marshal.PtrToStringUTF8(ErrorString(error)));
        ErrorDestroy(error);
        throw new KafkaException(thrown);
    }

    private static void Check(int error)
    {
        if (error != 0) throw new KafkaException((ErrorCode)error);
    }

    private static string TextOf(byte[] text) => Encoding.UTF8.GetString(text.AsSpan(0, text.IndexOf((byte)0)));

    /// <summary>rd_kafka_topic_partition_list_t.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly struct PartitionList
    {
        public readonly int Count;
        public readonly int Size;
        public readonly nint Partitions;
    }

    /// <summary>rd_kafka_topic_partition_t.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly struct PartitionResult
    {
        public readonly nint Topic;
        public readonly int Partition;
        public readonly long Offset;
        public readonly nint Metadata;
        public readonly nint MetadataSize;
        public readonly nint Opaque;
        public readonly int Error;
        public readonly nint Private;
    }

    /// <summary>rd_kafka_message_t.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly struct Message
    {
        public readonly int Error;
        public readonly nint Topic;
        public readonly int Partition;
        public readonly nint Payload;
        public readonly nint Length;
        public readonly nint Key;
        public readonly nint KeyLength;
        public readonly long Offset;
    }
}
