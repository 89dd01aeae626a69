namespace ActorBroker.Tests.Broker.Kinds;

/// <summary>What an administrator or another client can do to a topic. <see cref="Administrator"/> must implement each.</summary>
internal enum AdminOperation
{
    /// <summary>Sets each topic config with IncrementalAlterConfigs.</summary>
    SetEachConfig,
    DeleteEachConfig,

    /// <summary>Sets each topic config with AlterConfigs, and repeats the topic's other configs.</summary>
    ReplaceEachConfig,

    /// <summary>Sends AlterConfigs with a single config, as kafka-python's users do.</summary>
    ReplaceAllConfigs,
    ChangeBrokerDefaults,
    Produce,
    Bind,
    UseForDeadLetters,
    Redrive,
    RedriveFromQueue,
    Copy,
    AddSink,
    AddPartitions,
    DeleteRecords,
    CreateTopicAgain,
    DeclareQueue,
    CreateExchange,
    SetAnotherKind,
    Reassign,
    ElectLeaders,

    /// <summary>Resets the offsets of consumer groups and share groups that have the names of the broker's former groups.</summary>
    ResetGroupOffsets,
    DeleteGroupOffsets,
    DeleteGroups,
    RemoveKind,
    DeleteTopic,
}
