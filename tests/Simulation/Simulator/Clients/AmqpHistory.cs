namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>What all AMQP clients of a run have seen. No client publishes a body twice.</summary>
internal sealed class AmqpHistory
{
    public List<string> Confirmed { get; } = [];

    /// <summary>The messages that a consumer has acknowledged, or rejected for good.</summary>
    public HashSet<(string Queue, string Body)> Settled { get; } = [];

    /// <summary>The deliveries without the flag <c>redelivered</c>.</summary>
    public List<(string Queue, string Body)> FirstDeliveries { get; } = [];

    public int FinishedPublishers { get; set; }

    public string? Missing(string queue, IEnumerable<string> bodies) =>
        bodies.Where(body => !Settled.Contains((queue, body))).ToList() is [var first, ..] all
            ? FormattableString.Invariant($"{queue} has not delivered {all.Count} messages, such as {first}")
            : null;

    /// <summary>Describes a message that consumers got as new more often than the log has it. The broker's retries can repeat a message in
    /// the log.</summary>
    public string? Unflagged(string queue, IEnumerable<string?> log)
    {
        var copies = log.ToLookup(body => body);
        return FirstDeliveries.Where(each => each.Queue == queue).CountBy(each => each.Body)
            .Where(each => each.Value > copies[each.Key].Count())
            .Select(each => $"{queue} has delivered {each.Key} as new more often than its log has it").FirstOrDefault();
    }
}
