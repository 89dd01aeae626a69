namespace ActorBroker.Protocol.Records;

/// <summary>How much of a key or value the broker checks against the schema registry.</summary>
internal enum SchemaValidation
{
    None,

    /// <summary>It must carry the ID of a schema that is registered under the right subject.</summary>
    Id,

    /// <summary>It must also be a valid value of that schema.</summary>
    Payload,
}

/// <summary>Determines the subject under which a record's schema must be registered. These are Confluent's strategies.</summary>
internal enum SubjectNameStrategy
{
    /// <summary><c>TOPIC-key</c> or <c>TOPIC-value</c>.</summary>
    TopicName,

    /// <summary>The full name of the record's type.</summary>
    RecordName,

    /// <summary>The topic, a hyphen, and the full name of the record's type.</summary>
    TopicRecordName,
}

internal readonly record struct SchemaRule(SchemaValidation Validation, SubjectNameStrategy Strategy);

/// <summary>The schema validation of a topic that validates its keys, its values, or both.</summary>
internal sealed record SchemaRules(SchemaRule Key, SchemaRule Value);
