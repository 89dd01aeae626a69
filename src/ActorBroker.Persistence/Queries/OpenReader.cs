namespace ActorBroker.Persistence.Queries;

/// <summary>Whether a query opens a new reader when no shared reader covers its position.</summary>
internal enum OpenReader
{
    Never,

    /// <summary>Only if no shared reader is ahead of the query. Queries that start during a burst of writes all fall just behind the first
    /// reader, and each would otherwise open its own connections for a single fetch.</summary>
    UnlessBehind,

    Always,
}
