namespace ActorBroker.Core.Kinds;

/// <summary>An operation that the kind of a topic allows or rejects. <see cref="KindRules"/> also says which configs may change.</summary>
internal enum TopicOperation
{
    Produce,

    /// <summary>The broker writes to the topic for an exchange binding, or as a dead-letter topic.</summary>
    RouteTo,
    RedriveTo,
    CopyTo,
    AddSink,
    AddPartitions,
    DeleteRecords,
    DeleteTopic,
    RemoveKind,
}

/// <summary>Who may perform a <see cref="TopicOperation"/>.</summary>
internal enum Allowed
{
    Nobody,

    /// <summary>Only a request that is marked as the owner's. For <see cref="TopicOperation.CopyTo"/>, that is a copy of a topic of the
    /// same kind into an empty topic.</summary>
    Owner,
    Anyone,
}

/// <summary>One cell of the table in <see cref="TopicKinds"/>.</summary>
/// <param name="Advice">A sentence that tells a rejected client the right way.</param>
internal readonly record struct OperationRule(Allowed Allowed, string Advice);

/// <summary>The copies that can be made of a topic. A copy has new offsets, and its records may be placed in other partitions.</summary>
internal enum CopyScope
{
    /// <summary>The records are meaningless without their offsets or their owner.</summary>
    None,

    /// <summary>The records can be copied, but the kind can't, so the user must create the target.</summary>
    ExistingTarget,

    /// <summary>A record's key does not determine its partition, so each record must keep its partition.</summary>
    SamePartitions,
    Any,
}

/// <param name="Advice">A sentence that tells the user what to do instead of a rejected copy.</param>
internal readonly record struct CopyRule(CopyScope Scope, string Advice = "");
