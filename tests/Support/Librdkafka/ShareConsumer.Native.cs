using System.Runtime.InteropServices;

namespace ActorBroker.Tests.Support.Librdkafka;

internal sealed partial class ShareConsumer
{
    private const string Library = "librdkafka";

    /// <summary>The package has several builds for Linux. As Confluent.Kafka does, this takes the first whose dependencies are
    /// installed.</summary>
    private static readonly string[] Builds = ["librdkafka", "centos8-librdkafka", "alpine-librdkafka"];

    static ShareConsumer() => NativeLibrary.SetDllImportResolver(typeof(ShareConsumer).Assembly, static (name, assembly, path) =>
    {
        if (name != Library) return 0;
        foreach (var build in Builds)
            if (NativeLibrary.TryLoad(build, assembly, path, out var handle)) return handle;
        return 0;
    });

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_new")]
    private static partial nint ConfNew();

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_set", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ConfSet(nint conf, string name, string value, [Out] byte[] error, nint errorSize);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_new")]
    private static partial nint ConsumerNew(nint conf, [Out] byte[] error, nint errorSize);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_subscribe")]
    private static partial int Subscribe(nint consumer, nint topics);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_poll")]
    private static partial nint Poll(nint consumer, int timeoutMs, ref nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_acknowledge_offset", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int AcknowledgeOffset(nint consumer, string topic, int partition, long offset, int type);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_commit_sync")]
    private static partial nint CommitSync(nint consumer, int timeoutMs, out nint partitions);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_close")]
    private static partial nint Close(nint consumer);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_destroy")]
    private static partial nint Destroy(nint consumer);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_destroy_flags")]
    private static partial nint DestroyFlags(nint consumer, int flags);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_count")]
    private static partial nuint MessagesCount(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_get")]
    private static partial nint MessagesGet(nint messages, nuint index);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_destroy")]
    private static partial void MessagesDestroy(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_name")]
    private static partial nint TopicName(nint topic);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_new")]
    private static partial nint ListNew(int size);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_add", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint ListAdd(nint list, string topic, int partition);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_destroy")]
    private static partial void ListDestroy(nint list);

    [LibraryImport(Library, EntryPoint = "rd_kafka_message_timestamp")]
    private static partial long MessageTimestamp(nint message, out int type);

    [LibraryImport(Library, EntryPoint = "rd_kafka_message_headers")]
    private static partial int MessageHeaders(nint message, out nint headers);

    [LibraryImport(Library, EntryPoint = "rd_kafka_header_get_all")]
    private static partial int HeaderAt(nint headers, nuint index, out nint name, out nint value, out nint size);

    [LibraryImport(Library, EntryPoint = "rd_kafka_error_code")]
    private static partial int CodeOf(nint error);

    [LibraryImport(Library, EntryPoint = "rd_kafka_error_string")]
    private static partial nint ErrorString(nint error);

    [LibraryImport(Library, EntryPoint = "rd_kafka_error_destroy")]
    private static partial void ErrorDestroy(nint error);
}
