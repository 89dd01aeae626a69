namespace ActorBroker.Protocol.Kafka;

/// <summary>The resources that have configs.</summary>
public enum ConfigResourceType : sbyte
{
    Unknown = 0,
    Topic = 2,
    Broker = 4,
    BrokerLogger = 8,
    ClientMetrics = 16,
    Group = 32,

    /// <summary>Used only in the controller journal. Clients manage quotas through separate APIs.</summary>
    ClientQuota = 100,
}

/// <summary>The source of a config's value (KIP-226). The first source from 1 to 5 that defines the config takes precedence.</summary>
public enum ConfigSource : sbyte
{
    Unknown = -1,
    TopicConfig = 1,
    DynamicBrokerConfig = 2,
    DynamicDefaultBrokerConfig = 3,
    StaticBrokerConfig = 4,
    DefaultConfig = 5,
    DynamicBrokerLoggerConfig = 6,
    ClientMetricsConfig = 7,
    GroupConfig = 8,
}

/// <summary>The type of a config's value (KIP-569).</summary>
internal enum ConfigType : sbyte
{
    Unknown = 0,
    Boolean = 1,
    String = 2,
    Int = 3,
    Short = 4,
    Long = 5,
    Double = 6,
    List = 7,
    Class = 8,
    Password = 9,
}

/// <summary>How IncrementalAlterConfigs changes a value; the last two are for lists (KIP-339).</summary>
internal enum ConfigOperation : sbyte
{
    Set = 0,
    Delete = 1,
    Append = 2,
    Subtract = 3,
}
