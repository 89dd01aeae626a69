using System.Collections.Immutable;
using ActorBroker.Core.Configs;

namespace ActorBroker.Core.Quotas;

/// <summary>What memory is used for. Each use has its own pool, because one use must often proceed to free another: a consumer needs a
/// connection and output buffers to drain a full queue.</summary>
internal enum MemoryUse
{
    /// <summary>Connections that have not authenticated yet, by their IP address.</summary>
    Authentication,

    /// <summary>Connections and their state: buffers, channels, consumers, unacknowledged deliveries and open transactions.</summary>
    Connections,

    /// <summary>Kafka requests and AMQP messages, from their first byte until they are stored.</summary>
    Requests,

    /// <summary>Unanswered requests of the gateway. They wait for Kafka requests, so they can't share <see cref="Requests"/>.</summary>
    Gateway,

    /// <summary>Responses and deliveries that their clients have not read.</summary>
    Responses,

    /// <summary>The messages of in-memory queues.</summary>
    Queues,

    /// <summary>The next messages of durable queues, and their entries for requeued messages.</summary>
    ReadAhead,
}

/// <summary>The memory that a broker spends on its clients (<c>memory.budget.bytes</c>), with a share for each user. Thread-safe.</summary>
internal sealed class MemoryBudget
{
    /// <param name="maxBytesOf">Returns the size of the pool for a use.</param>
    /// <param name="limitReached">Is called on any thread, with the pool and the user, when a reservation fails or must wait.</param>
    public MemoryBudget(Func<MemoryUse, long> maxBytesOf, Action<MemoryPool, string>? limitReached = null) =>
        Pools = [.. Enum.GetValues<MemoryUse>().Select(use => new MemoryPool(use, maxBytesOf(use), limitReached))];

    public ImmutableArray<MemoryPool> Pools { get; }

    public MemoryPool this[MemoryUse use] => Pools[(int)use];

    /// <summary>Creates a budget that admits every reservation.</summary>
    public static MemoryBudget Unlimited() => new(static _ => long.MaxValue);

    /// <param name="availableBytes">The memory that the process may use. By default, the budget is half of it.</param>
    /// <param name="limitReached">Is called on any thread, with the pool and the user, when a reservation fails or must wait.</param>
    public static MemoryBudget Of(BrokerSettings settings, long availableBytes, Action<MemoryPool, string>? limitReached = null)
    {
        var total = BrokerConfigs.MemoryBudgetBytes.Of(settings) is > 0 and var configured ? configured : availableBytes / 2;
        return new(use => ConfiguredBytesOf(use, settings) is > 0 and var bytes ? bytes : total / 100 * PercentOf(use), limitReached);
    }

    /// <summary>Opens an account for one holder of memory, such as a queue or a connection. The holder must dispose it.</summary>
    /// <param name="user">The user's name, or the address of an anonymous client.</param>
    public MemoryAccount Open(MemoryUse use, string user) => this[use].Open(user);

    private static long ConfiguredBytesOf(MemoryUse use, BrokerSettings settings) => use switch
    {
        MemoryUse.Requests => BrokerConfigs.QueuedMaxRequestBytes.Of(settings),
        MemoryUse.Queues => BrokerConfigs.QueueMemoryBytes.Of(settings),
        _ => -1,
    };

    private static int PercentOf(MemoryUse use) => use switch
    {
        MemoryUse.Authentication => 5,
        MemoryUse.Connections => 30,
        MemoryUse.Requests => 20,
        MemoryUse.Gateway => 5,
        MemoryUse.Responses => 15,
        MemoryUse.Queues => 20,
        MemoryUse.ReadAhead => 5,
        _ => throw new ArgumentOutOfRangeException(nameof(use)),
    };
}
