using ActorBroker.Configuration;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker;

/// <summary>How an <see cref="EmbeddedBroker"/> runs. Each option has a default.</summary>
public sealed class EmbeddedBrokerOptions
{
    /// <summary>The data directory. With null, the data are only in memory.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>The port on 127.0.0.1. With 0, the broker uses any free port.</summary>
    public int Port { get; set; }

    /// <summary>A configuration file, as for the executable.</summary>
    public string? ConfigFile { get; set; }

    /// <summary>Individual configs by their Kafka names, such as <c>num.partitions</c>. They override the configs of the file.</summary>
    /// <remarks>Without a file, <c>group.initial.rebalance.delay.ms</c> is 0, so that a group's first member gets its partitions at
    /// once.</remarks>
    public IDictionary<string, string?> Configs { get; set; } = new Dictionary<string, string?>(StringComparer.Ordinal);

    /// <summary>The program's own actor system. With null, the broker starts and stops its own actor system.</summary>
    /// <remarks>An actor system can have one broker at a time. The system keeps running when the broker is disposed. When the system stops,
    /// its coordinated shutdown stops the broker in the phase <c>cluster-shutdown</c>, after sharded entities and singletons. With many
    /// logs on a slow disk, this phase may need a longer timeout than Akka's 10 seconds. The broker can't belong to a cluster of brokers,
    /// even if the system is a node of an Akka cluster.</remarks>
    public ActorSystem? ActorSystem { get; set; }

    /// <summary>The broker's clock and timers. With null, the broker uses the machine's clock.</summary>
    /// <remarks>
    /// With a <c>FakeTimeProvider</c>, a test can advance the time by a week: the broker then deletes old segments and expires the sessions
    /// of group members. Start it at the current time, because the broker refuses records whose timestamps are more than an hour after its
    /// clock. Long polls and idle connections use the machine's clock, as the clients do. In an <see cref="ActorSystem"/> of the program,
    /// actors use the timers of its scheduler.
    /// </remarks>
    public TimeProvider? Time { get; set; }

    /// <summary>The factory of the broker's loggers. With null, the broker logs nothing.</summary>
    public ILoggerFactory? Logging { get; set; }

    /// <inheritdoc cref="BrokerEnvironment.ProduceFailure"/>
    internal Func<string, ErrorCode>? ProduceFailure { get; set; }

    /// <summary>Serves the listeners for AMQP. If the configs have no such listener, the broker adds a listener with this port.</summary>
    internal (Func<ListenerParts, IClientListener> Bind, int Port)? Amqp { get; set; }

    internal BrokerOptions Load()
    {
        var keys = new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["listeners"] = $"PLAINTEXT://127.0.0.1:{Port}",
            ["log.dirs"] = DataDirectory ?? "memory",
        };
        // With a clock that only a test advances, the delay would never end.
        if (ConfigFile is null) keys["group.initial.rebalance.delay.ms"] = "0";
        foreach (var (key, value) in Configs) keys[key] = value;
        var options = OptionsLoader.Load(ConfigFile, keys);
        if (Amqp is not { } amqp || options.Listeners.Any(listener => listener.IsAmqp)) return options;
        keys["listeners"] = $"{options.Settings["listeners"]},AMQP://127.0.0.1:{amqp.Port}";
        return OptionsLoader.Load(ConfigFile, keys);
    }
}
