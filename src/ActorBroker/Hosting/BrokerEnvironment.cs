using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using ActorBroker.Journal.Files;
using ActorBroker.Kafka;
using ActorBroker.Membership;
using ActorBroker.Metrics;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Fetching;
using ActorBroker.Threads;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Hosting;

/// <summary>The disk, time, randomness and network of a broker. A simulator has its own.</summary>
/// <param name="NewId">Returns 128 random bits, for ids.</param>
internal sealed record BrokerEnvironment(ILogFileSystem Files, TimeProvider Time, ILoggerFactory Logging, Func<UInt128> NewId)
{
    /// <summary>The clock for long polls and idle connections. It is the machine's clock, as for the clients, even if a test controls the
    /// broker's clock.</summary>
    public TimeProvider ClientTime { get; init; } = Time;

    /// <summary>The disk of sinks. It is the machine's disk even if the logs are in memory, because other programs read these
    /// files.</summary>
    public ILogFileSystem SinkFiles { get; init; } = PhysicalFileSystem.Instance;

    /// <summary>Connects to leaders on other brokers.</summary>
    public Func<FetchOptions, TimeProvider, IFetchSources> FetchSources { get; init; } =
        static (options, time) => new SocketFetchSources(options, time);

    /// <summary>Binds the ports for Kafka clients.</summary>
    /// <exception cref="IOException">An address is in use, or does not belong to this machine.</exception>
    public Func<BrokerParts, ApiHandlers, IKafkaListeners> Listeners { get; init; } = KafkaListeners.Bind;

    /// <summary>Binds a listener for AMQP. It is null unless the program has the package with that protocol.</summary>
    public Func<ListenerParts, IClientListener>? AmqpListener { get; init; }

    /// <summary>Checks if another broker's process has ended.</summary>
    public IsRefused IsRefused { get; init; } = PortProbe.IsRefusedAsync;

    /// <summary>Resolves the broker's own host names. It is null if the network has no DNS, as in a simulation.</summary>
    public ResolveOwnHost? ResolveOwnHost { get; init; }

    /// <summary>Runs work outside of actors.</summary>
    public WorkPool Pool { get; init; } = WorkPool.Real;

    /// <summary>Creates the meter of the broker's metrics. .NET keeps a meter until it is disposed, and a broker that crashes in a
    /// simulation never disposes it.</summary>
    public Func<Meter> NewMeter { get; init; } = static () => new Meter(BrokerMetrics.MeterName);

    /// <summary>The program's actor system in which the broker runs, or null if the broker starts its own.</summary>
    public ActorSystem? System { get; init; }

    /// <summary>A hook for tests. It returns the error with which the broker refuses a client's batch for a topic, or none.</summary>
    public Func<string, ErrorCode>? ProduceFailure { get; init; }

    public static BrokerEnvironment Real(ILogFileSystem files, ILoggerFactory? logging = null, TimeProvider? time = null) =>
        new(files, time ?? TimeProvider.System, logging ?? NullLoggerFactory.Instance, RandomId)
        {
            ClientTime = TimeProvider.System,
            ResolveOwnHost = OwnAddresses.ResolveAsync,
        };

    private static UInt128 RandomId()
    {
        Span<byte> bytes = stackalloc byte[16];
        RandomNumberGenerator.Fill(bytes);
        return BinaryPrimitives.ReadUInt128BigEndian(bytes);
    }
}
