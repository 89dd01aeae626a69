namespace ActorBroker.Protocol.Records;

/// <summary>The headers by which a producer says when a record is delivered. Their values are milliseconds, as text.</summary>
internal static class DeliveryHeaders
{
    /// <summary>The time since 1970 at which the record is due.</summary>
    public const string At = "ab-deliver-at";

    /// <summary>The delay after the broker has received the record.</summary>
    public const string After = "ab-deliver-after";

    /// <summary>With any value, the record removes the earlier records with its key that still wait.</summary>
    public const string Cancel = "ab-deliver-cancel";

    /// <summary>The time after its timestamp at which share groups give the record up.</summary>
    public const string ExpiresAfter = "ab-expires-after";

    /// <summary>The config without which a topic delays no record.</summary>
    public const string DelayConfig = "delivery.delay.ms";

    /// <summary>Returns whether the header decides when a record is due.</summary>
    public static bool IsDelay(string name) => name is At or After or Cancel;
}
