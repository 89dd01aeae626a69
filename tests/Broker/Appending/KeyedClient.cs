using System.Text;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Appending;

/// <summary>Records with the headers of conditional appends, and reads of one key.</summary>
internal static class KeyedClient
{
    public static readonly (string, string) Indexed = ("key.index.enable", "true");

    /// <summary>A batch of one record for each text, such as "a sequence=2 expected-sequence=1": its key, then its headers without "ab-".
    /// The text is also the record's value.</summary>
    public static byte[] Batch(params string[] records) => Batch(RecordBatchOptions.Default, records);

    /// <inheritdoc cref="Batch(string[])"/>
    public static byte[] Batch(RecordBatchOptions options, params string[] records)
    {
        using var batch = new RecordBatchBuilder(options);
        foreach (var words in records.Select(record => record.Split(' ')))
            batch.Append(
                TestBatch.TimestampMs, words[0] == "null" ? null : Bytes(words[0]), Bytes(string.Join(' ', words)),
                [.. words.Skip(1).Select(word => word.Split('=')).Select(header => new RecordHeader($"ab-{header[0]}", Bytes(header[1])))]);
        return batch.Build();
    }

    public static Task<ReadKeyResponse> ReadKeyAsync(
        this TestKafkaClient client, string topic, string key, long from = 0, IsolationLevel isolation = IsolationLevel.ReadUncommitted) =>
        client.AskAsync(new ReadKeyRequest(topic, 0, Bytes(key)) { FromSequence = from, IsolationLevel = isolation });

    public static List<string> Values(this ReadKeyResponse response)
    {
        var values = new List<string>();
        foreach (var batch in new RecordBatches(response.Records))
        {
            using var records = RecordBatchReader.Open(batch.Bytes, maxDecompressedBytes: int.MaxValue);
            foreach (var record in records) values.Add(Encoding.UTF8.GetString(record.Value));
        }
        return values;
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
