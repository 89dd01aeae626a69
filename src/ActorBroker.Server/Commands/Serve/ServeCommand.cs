using System.CommandLine;
using System.Text;
using ActorBroker.Amqp;
using ActorBroker.Client.Connections;
using ActorBroker.Configuration;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.ObjectStorage;
using ActorBroker.SchemaRegistry;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Serving;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Metrics;
using Akka.Configuration;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Commands;

/// <summary><c>serve</c> runs a broker until a signal ends it.</summary>
internal static class ServeCommand
{
    public const string WindowsServiceFlag = "--windows-service";

    /// <summary>Lets socket completions run on the thread that polls the sockets, which saves each request a thread switch.</summary>
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>.NET itself needs about 150 handles, two for each assembly, and aborts the process when it gets no more.</summary>
    private const int MinFileHandles = 256;

    public static Command Create(CommandIo io)
    {
        var command = new Verb("serve", "Run a broker");
        var config = command.Flag<string?>(
            "--config, -c",
            "Configuration file, in HOCON or Kafka's server.properties format. Environment variables such as KAFKA_NUM_PARTITIONS override "
            + "it",
            "FILE");
        var data = command.Flag<string?>("--data, -d", "Data directory; default: the configured log.dirs, or ./data", "DIR");
        var listen = command.Flag<string?>(
            "--listen, -l",
            "Address to listen on for Kafka clients. Replaces all configured listeners, which default to 127.0.0.1:9092 (Kafka) and "
            + "127.0.0.1:9192 (Akka.Remote). Use port 0 to pick a free port",
            "[HOST:]PORT");
        var amqp = command.Flag<string?>("--amqp",
            "Address to listen on for RabbitMQ clients (AMQP 0-9-1), typically port 5672", "[HOST:]PORT");
        var registry = command.Flag<string?>("--schema-registry",
            "Address to serve the Confluent-compatible schema registry on, typically port 8081", "[HOST:]PORT");
        var http = command.Flag<string>(
            "--http", "Address for the dashboard, metrics, health checks and REST API", "[HOST:]PORT",
            otherwise: () => "127.0.0.1:8080");
        var noHttp = command.Switch("--no-http", "Disable the HTTP server");
        var set = command.Flag<string[]>(
            "--set, --override", "Override a configuration setting; may be repeated", "KEY=VALUE");
        var level = command.Flag<LogLevel>(
            "--log-level", "Minimum level of events to log to standard error", otherwise: () => LogLevel.Information);
        var format = command.Flag<LogFormat>(
            "--log-format", "Log format: plain text or JSON, one event per line", otherwise: () => LogFormat.Text);
        var service = command.Switch(WindowsServiceFlag, "Run as a Windows service, and log to the Application event log");
        return command.Runs(async cancellation =>
        {
            if (service.Value && !OperatingSystem.IsWindows()) throw new UsageException($"{service.Name} is only available on Windows.");
            var keys = new List<KeyValuePair<string, string?>>();
            if (data.Value is { } directory) keys.Add(new("log.dirs", directory));
            keys.AddRange(
                KeyValues.Of(set).Select(s => KeyValuePair.Create(s.Key, (string?)s.Value)));
            HostAndPort? kafka = listen.Value is { } address ? AddressOf(listen.Name, address) : null;
            List<string> added = [];
            if (amqp.Value is { } rabbit) added.Add($"AMQP://{AddressOf(amqp.Name, rabbit)}");
            if (registry.Value is { } schemas) added.Add($"REGISTRY://{AddressOf(registry.Name, schemas)}");
            HostAndPort? web = noHttp.Value ? null : AddressOf(http.Name, http.Value);
            using var logging = StandardErrorLogging.Create(level.Value, format.Value, toEventLog: service.Value);
            return await RunAsync(io, Resolve(config.Value), keys, kafka, added, web, logging, cancellation);
        });
    }

    /// <summary>Runs a broker in this process: starts it, prints a line to standard output when it is ready, and stops it.</summary>
    /// <param name="listen">An address that replaces all listeners of the configuration, or null.</param>
    /// <param name="added">Additional entries for <c>listeners</c>.</param>
    /// <param name="stop">The token that SIGTERM and SIGINT cancel.</param>
    /// <exception cref="UsageException">The configuration is wrong.</exception>
    /// <exception cref="IOException">A data directory or a port can't be used.</exception>
    private static async Task<int> RunAsync(
        CommandIo io, string? configFile, List<KeyValuePair<string, string?>> keys, HostAndPort? listen, List<string> added,
        HostAndPort? http, ILoggerFactory logging, CancellationToken stop)
    {
        if (FileHandles.OfProcess.Limit is var limit && limit < MinFileHandles)
            throw new UsageException(
                $"The open file limit is too low (ulimit -n is {limit}). A broker requires at least {MinFileHandles} file descriptors, "
                + "plus one per connection.");

        // The runtime reads this variable when it opens the first socket. A value that the user has set stays.
        if (Environment.GetEnvironmentVariable(InlineCompletions) is null)
            Environment.SetEnvironmentVariable(InlineCompletions, "1");

        // The first read of Akka.NET's own configuration is slow, so another thread does it while this thread reads the broker's.
        _ = Task.Run(static () => (ConfigurationFactory.Load(), ConfigurationFactory.Default()), CancellationToken.None);
        try
        {
            var options = Load(configFile, keys, listen, io.Variables);
            if (added.Count > 0)
                options = OptionsLoader.Load(
                    configFile, [.. keys, new("listeners", $"{options.Settings["listeners"]},{string.Join(',', added)}")], io.Variables);
            var environment = BrokerEnvironment.Real(new PhysicalFileSystem(), logging) with
            {
                AmqpListener = AmqpListener.Bind,
                Buckets = Buckets.Create,
                // With a method group, every broker would load the registry's assembly.
                SchemaRegistry = static (parts, controller) => new SchemaRegistryModule(parts, controller),
            };
            await using var alone = ZooKeeperAddress.Claim(options);
            await using var broker = await EmbeddedBroker.StartAsync(options, environment, stop);
            using var listing = options.IsOnlyController ? null : AddToLocalBrokers(io, broker, options, logging);
            var served = options.IsOnlyController ? "controller" : $"kafka://{broker.BootstrapServers}";
            io.Out.Write(Encoding.UTF8.GetBytes($"ActorBroker ready: {served}\n"));
            io.Out.Flush();

            await using var groups = new GroupMetrics(broker, logging);
            await using var export = OtlpExport.Start(broker, groups, logging);
            await using var monitor = ClusterMonitor.Start(broker, options.Logs.Directories[0], logging);
            await using var web = http is { } address ? WebServer.Start(broker, groups, address, logging, monitor) : null;
            var stopRequested = Task.Delay(Timeout.Infinite, stop);
            await Task.WhenAny(stopRequested, broker.Stopped);
            return stopRequested.IsCompleted ? ExitCode.Ok : ExitCode.Failed; // If the broker stopped itself, its log says why.
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Ok; // The signal came during the start.
        }
        catch (BrokerConfigException e)
        {
            throw new UsageException(e.Message);
        }
    }

    /// <summary>Lets commands with <c>--zookeeper</c> find this broker.</summary>
    private static IDisposable? AddToLocalBrokers(CommandIo io, EmbeddedBroker broker, BrokerOptions options, ILoggerFactory logging)
    {
        var zooKeeper = options.Settings[ZooKeeperAddress.Key] ?? "";
        try
        {
            return LocalBrokers.OfUser(io.Variables)?.Add(new(broker.BootstrapServers, broker.Host.Metadata.Current.ClusterId, zooKeeper));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Services often have no writable home directory. That matters only to users who still rely on ZooKeeper's address.
            if (zooKeeper.Length > 0) Serving.Log.NotListed(logging.CreateLogger<LocalBrokers>(), broker.BootstrapServers, e.Message);
            return null;
        }
    }

    /// <exception cref="UsageException">Clients would no longer need TLS or a login.</exception>
    private static BrokerOptions Load(
        string? file, List<KeyValuePair<string, string?>> keys, HostAndPort? listen, IReadOnlyDictionary<string, string> variables)
    {
        if (listen is null) return OptionsLoader.Load(file, keys, variables);
        var source = variables.Keys.FirstOrDefault(
            name => name is "KAFKA_LISTENERS" or "KAFKA_CFG_LISTENERS" or "KAFKA_ADVERTISED_LISTENERS") ?? file;
        if (source is not null && OptionsLoader.Load(file, keys, variables).Listeners.Any(l => l.Tls is not null || l.Sasl is not null))
            throw new UsageException(
                $"--listen would replace the listeners in {source} with one that has no TLS or authentication. Change the listeners "
                + "setting there instead.");
        return OptionsLoader.Load(file, [new("listeners", $"PLAINTEXT://{listen}"), .. keys], variables);
    }

    /// <summary>Finds files that are installed with the executable, such as hocon/standalone.conf, from any folder.</summary>
    private static string? Resolve(string? file)
    {
        if (file is null || File.Exists(file)) return file;
        var own = Path.Combine(AppContext.BaseDirectory, file);
        return File.Exists(own) ? own : file;
    }

    private static HostAndPort AddressOf(string option, string address) => HostAndPort.TryParse(address, out var parsed)
        ? parsed
        : throw new UsageException($"{option}: invalid address '{address}'. Expected HOST:PORT or PORT");
}
