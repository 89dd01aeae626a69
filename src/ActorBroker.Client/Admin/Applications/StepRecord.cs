using System.Text.Json.Serialization;

namespace ActorBroker.Client.Admin.Applications;

/// <summary>What the state of a stream step was computed from. It is stored as JSON in the application's <see cref="MetadataTopic"/>, so
/// its property names are a storage format.</summary>
/// <param name="Operator">The operator with all settings that affect its results, such as <c>count in tumbling windows of 1m</c>.</param>
/// <param name="Output">The results topic, or the repartition topic.</param>
/// <param name="Results">The shape of the values in <paramref name="Output"/>.</param>
/// <param name="States">The shape of each version of the state. A migration adds one. It is empty if the state has no user type.</param>
internal sealed record StepRecord(string Operator, InputRecord[] Inputs, string Output, ValueShape Results, ValueShape[] States)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public StepStatus Status { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Repartitions { get; init; }

    /// <summary>The number of partitions that the program has chosen for the output, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int? OutputPartitions { get; init; }

    /// <summary>Whether the latest result of each key is its current aggregate, so that the output can be opened as a table.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTable { get; init; }

    /// <summary>The id of the changelog topic.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? ChangelogId { get; init; }

    /// <summary>For each partition of the output, the offset of the step's first result. Earlier records predate a reset or a
    /// change of the results' type, or were produced by another application.</summary>
    public long[] FirstResults { get; init; } = [];

    /// <summary>The id of the output topic.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? OutputId { get; init; }

    /// <summary>Whether older results are unavailable to a new reader, because their shape has changed or their topic was
    /// deleted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasIncompleteResults { get; init; }

    /// <summary>The optional properties that earlier deployments have had, by path. Stored values may still contain them.</summary>
    public Dictionary<string, string> RemovedMembers { get; init; } = [];

    /// <summary>After a reset, whether the operator has agreed to rebuild the step from incomplete inputs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AcceptsDataLoss { get; init; }
}

/// <summary>A topic that a step reads.</summary>
/// <param name="Writer">The step that produces the topic, or null if other applications do.</param>
/// <param name="ExtractsTime">Whether event time comes from the value rather than from the record's timestamp.</param>
internal sealed record InputRecord(string Topic, string? Writer, bool ExtractsTime)
{
    /// <summary>Whether the step's state contains serialized values of this topic, as that of a join does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStored { get; init; }

    /// <summary>The shape of the stored values of a topic that other applications produce. Otherwise it is null, and the writer's
    /// <see cref="StepRecord.Results"/> has the shape.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ValueShape? Values { get; init; }

    /// <summary>Whether the step needs only the latest record of each key, so that compaction does no harm.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTable { get; init; }

    /// <summary>For each partition, the offset before which compaction may have removed records: the operator has accepted that, or
    /// the application has never seen them.</summary>
    public long[] AcceptedGaps { get; init; } = [];

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? TopicId { get; init; }

    /// <summary>For each partition that existed when the step was created, the offset of the first record that it has to process.</summary>
    public long[] FirstOffsets { get; init; } = [];

    /// <summary>Whether a log with these start offsets no longer has all records from <see cref="FirstOffsets"/> on.</summary>
    public bool LacksRecords(IEnumerable<long> logStarts) =>
        logStarts.Where((start, partition) => start > FirstOffsets.ElementAtOrDefault(partition)).Any();
}

[JsonConverter(typeof(JsonStringEnumConverter<StepStatus>))]
internal enum StepStatus
{
    Active,

    /// <summary>A reset has begun to delete the step's state. The application can't start until a reset has finished.</summary>
    Resetting,

    /// <summary>The step has no state. The next start rebuilds it, with any definition.</summary>
    Reset,
}

/// <summary>The structure of a serialized value.</summary>
/// <param name="Type">The name of the .NET type. It only appears in messages, so a type can be renamed.</param>
/// <param name="Format"><c>json</c>, or the class name of the serializer.</param>
/// <param name="Members">The kind of each member by its path, such as <c>$.lines[].price</c>. A trailing <c>?</c> marks an optional
/// property.</param>
internal sealed record ValueShape(string Type, string Format, Dictionary<string, string> Members);
