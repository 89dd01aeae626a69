namespace ActorBroker.Protocol.Kafka;

/// <summary>The resources that ACLs protect.</summary>
public enum AclResourceType : sbyte
{
    Unknown = 0,

    /// <summary>Valid only in filters.</summary>
    Any = 1,
    Topic = 2,
    Group = 3,

    /// <summary>The only resource of this type is <c>kafka-cluster</c>.</summary>
    Cluster = 4,
    TransactionalId = 5,
    DelegationToken = 6,

    /// <summary>A user as the owner of delegation tokens (KIP-373).</summary>
    User = 7,

    /// <summary>A subject of the schema registry. Only ActorBroker has this type.</summary>
    Subject = 100,
}

/// <summary>How the name in an ACL matches resource names (KIP-290).</summary>
public enum AclPatternType : sbyte
{
    Unknown = 0,

    /// <summary>In a filter, matches patterns of any type with the given name.</summary>
    Any = 1,

    /// <summary>In a filter, this value selects all patterns that match a resource of this name.</summary>
    Match = 2,

    /// <summary>Matches the exact resource name; <c>*</c> matches any name.</summary>
    Literal = 3,
    Prefixed = 4,
}

public enum AclOperation : sbyte
{
    Unknown = 0,

    /// <summary>Valid only in filters.</summary>
    Any = 1,
    All = 2,
    Read = 3,
    Write = 4,
    Create = 5,
    Delete = 6,
    Alter = 7,
    Describe = 8,
    ClusterAction = 9,
    DescribeConfigs = 10,
    AlterConfigs = 11,
    IdempotentWrite = 12,
    CreateTokens = 13,
    DescribeTokens = 14,
    TwoPhaseCommit = 15,
}

public enum AclPermission : sbyte
{
    Unknown = 0,

    /// <summary>Valid only in filters.</summary>
    Any = 1,
    Deny = 2,
    Allow = 3,
}
