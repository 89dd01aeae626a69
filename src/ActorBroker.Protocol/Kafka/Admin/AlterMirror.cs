namespace ActorBroker.Protocol.Kafka;

/// <summary>Creates, changes, promotes or deletes a mirror of another cluster. Only ActorBroker has this API.</summary>
[KafkaRequest<AlterMirrorResponse>(1060, "0", Flexible = "0+")]
internal sealed partial record AlterMirrorRequest(MirrorOperation Operation, string Name)
{
    /// <summary>The options of a new mirror, or those that an update changes.</summary>
    public MirrorOption[] Options { get; init; } = [];

    /// <summary>The topics to promote. If the list is empty, the whole mirror is promoted.</summary>
    public string[] Topics { get; init; } = [];

    /// <summary>Checks the request without changing anything.</summary>
    public bool ValidateOnly { get; init; }
}

internal sealed partial record AlterMirrorResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0)
{
    /// <summary>The topics that a new mirror selects at the moment.</summary>
    public string[] Topics { get; init; } = [];

    /// <summary>What a new mirror won't copy, one sentence each.</summary>
    public string[] Warnings { get; init; } = [];
}

/// <param name="Value">In an update, null removes the option. In a description, null means that the value is confidential.</param>
internal readonly record struct MirrorOption(string Key, string? Value)
{
    /// <summary>The broker adds this option to a restore that was promoted before it was complete.</summary>
    public const string IncompleteKey = "restore.incomplete";

    /// <summary>Omits the value, which may be a password.</summary>
    public override string ToString() => Key;
}

/// <summary>Each operation is safe to retry.</summary>
internal enum MirrorOperation : sbyte
{
    /// <summary>Also succeeds if the mirror exists with the same options.</summary>
    Create = 0,

    /// <summary>Changes the given options, and keeps the others.</summary>
    Update = 1,

    /// <summary>Stops copying, and cancels a promotion that is still waiting for the source.</summary>
    Pause = 2,

    /// <summary>Continues copying, acknowledges gaps, retries failed partitions, and cancels a promotion that is still waiting.</summary>
    Resume = 3,

    /// <summary>Makes topics writable once the source is idle and everything has been copied. The response doesn't wait for that.</summary>
    Promote = 4,

    /// <summary>Makes topics writable without contacting the source. The response doesn't wait for that.</summary>
    ForcePromote = 5,

    /// <summary>Deletes a mirror that has no read-only topics. Also succeeds if there is no such mirror.</summary>
    Delete = 6,
}
