namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the transactional ids that a broker coordinates (KIP-664).</summary>
/// <param name="StateFilters">An empty filter selects all states.</param>
/// <param name="ProducerIdFilters">An empty filter selects all producers.</param>
/// <param name="DurationFilterMs">The filter selects the transactions that are open for longer than this time. With -1 it selects
/// all.</param>
/// <param name="IdPattern">A regular expression for the transactional ids. Null or an empty pattern selects all ids.</param>
[KafkaRequest<ListTransactionsResponse>(66, "0-2", Flexible = "0+")]
internal sealed partial record ListTransactionsRequest(
    string[] StateFilters,
    long[] ProducerIdFilters,
    [Versions("1+")] long DurationFilterMs = -1,
    [Versions("2+")] string? IdPattern = null);

/// <param name="UnknownStateFilters">Names in the request that are no states.</param>
internal sealed partial record ListTransactionsResponse(
    ErrorCode ErrorCode,
    string[] UnknownStateFilters,
    ListTransactionsResponse.Transaction[] Transactions,
    [First] int ThrottleTimeMs = 0)
{
    /// <param name="State">Kafka's name for the state, for example <c>Ongoing</c>.</param>
    public readonly record struct Transaction(string TransactionalId, long ProducerId, string State);
}
