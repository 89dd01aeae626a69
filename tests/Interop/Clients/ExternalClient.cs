using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Clients;

/// <summary>A Kafka client of another project, run as a program.</summary>
internal abstract class ExternalClient(string name)
{
    public static readonly ExternalClient Kcat = new Kcat();
    public static readonly ExternalClient Confluent =
        new ClientProgram("confluent-kafka", Interpreters.Python("confluent_kafka"), "confluent.py");
    public static readonly ExternalClient KafkaPython =
        new ClientProgram("kafka-python", Interpreters.Python("kafka"), "kafkapython.py");
    public static readonly ExternalClient KafkaJs =
        new ClientProgram("kafkajs", Interpreters.Node("kafkajs"), Path.Combine("node", "kafkajs.js"));
    public static readonly ExternalClient Platformatic =
        new ClientProgram("platformatic", Interpreters.Node("@platformatic"), Path.Combine("node", "platformatic.js"));

    public static IReadOnlyList<ExternalClient> All { get; } = [Kcat, Confluent, KafkaPython, KafkaJs, Platformatic];

    public string Name => name;

    /// <summary>The reason why this client can't run on this machine; null: it can.</summary>
    public abstract string? Missing { get; }

    public static ExternalClient Named(string name) => All.Single(client => client.Name == name);

    /// <summary>Skips the test if this client is not installed.</summary>
    public ExternalClient OrSkip()
    {
        Skip.If(Missing is not null, Missing);
        return this;
    }

    /// <summary>Produces with acks=all and returns when all records are acknowledged.</summary>
    public abstract Task ProduceAsync(string bootstrap, string topic, IEnumerable<SentRecord> records, string codec = "none");

    /// <summary>Consumes <paramref name="count"/> records from the beginning.</summary>
    public abstract Task<IReadOnlyList<SeenRecord>> ConsumeAsync(string bootstrap, string topic, int count, string? group = null);

    public override string ToString() => Name;
}

/// <summary>A record to produce.</summary>
/// <param name="Partition">Null: the client's partitioner chooses.</param>
internal sealed record SentRecord(
    string? Key, string? Value, int? Partition = null, IReadOnlyDictionary<string, string>? Headers = null);

/// <summary>A record that a client has consumed.</summary>
internal sealed record SeenRecord(
    string Topic, int Partition, long Offset, string? Key, string? Value, long Timestamp,
    IReadOnlyDictionary<string, string> Headers);
