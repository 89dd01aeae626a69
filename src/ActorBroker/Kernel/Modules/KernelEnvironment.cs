using ActorBroker.Journal.Files;
using ActorBroker.Membership;
using ActorBroker.Replicas.Fetching;
using ActorBroker.Threads;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Modules;

/// <summary>The disk, time, randomness and network of a broker. A simulator has its own.</summary>
/// <param name="NewId">Returns 128 random bits, for ids.</param>
internal record KernelEnvironment(ILogFileSystem Files, TimeProvider Time, ILoggerFactory Logging, Func<UInt128> NewId)
{
    /// <summary>The clock for long polls and idle connections. It is the machine's clock, as for the clients, even if a test controls the
    /// broker's clock.</summary>
    public TimeProvider ClientTime { get; init; } = Time;

    /// <summary>Connects to leaders on other brokers.</summary>
    public Func<FetchOptions, TimeProvider, IFetchSources> FetchSources { get; init; } =
        static (options, time) => new SocketFetchSources(options, time);

    /// <summary>Checks if another broker's process has ended.</summary>
    public IsRefused IsRefused { get; init; } = PortProbe.IsRefusedAsync;

    /// <summary>The memory that the process may use. The default is fixed, so that a simulation does not depend on its machine.</summary>
    public long AvailableMemoryBytes { get; init; } = 4L << 30;

    /// <summary>Runs work outside of actors.</summary>
    public WorkPool Pool { get; init; } = WorkPool.Real;
}
