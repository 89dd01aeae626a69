using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>Adds ActorBroker to an app host.</summary>
public static class ActorBrokerBuilderExtensions
{
    /// <summary>Aspire and <see cref="WithDataDirectory"/> decide these configs.</summary>
    private static readonly string[] OwnKeys = ["listeners", "advertised.listeners", "log.dir", "log.dirs"];

    /// <summary>
    /// Adds a broker for development and testing. It accepts only local connections, does not require authentication, and is excluded from
    /// publishing.
    /// </summary>
    /// <param name="name">The name of the resource, and of its connection string.</param>
    /// <param name="port">The port for Kafka clients, or null for any free port.</param>
    /// <param name="executable">The path to <c>actorbroker</c>, or null to use the ActorBroker.Server .NET tool from the PATH or the
    /// current user's tools.</param>
    /// <exception cref="FileNotFoundException">The app host is about to run, and the executable was not found.</exception>
    public static IResourceBuilder<ActorBrokerResource> AddActorBroker(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null, string? executable = null)
    {
        var command = builder.ExecutionContext.IsRunMode ? BrokerCommand.Find(executable, builder.AppHostDirectory) : BrokerCommand.Name;
        var broker = new ActorBrokerResource(name, command, builder.AppHostDirectory);
        builder.Services.AddKeyedSingleton(broker, static (_, _) => new TemporaryDirectory());
        // Resources that wait for the broker also wait for this handler, so they find the topics.
        builder.Eventing.Subscribe<ResourceReadyEvent>(broker, (_, cancellation) => CreateTopicsAsync(broker, cancellation));
        return builder.AddResource(broker)
            .WithEndpoint(port, name: ActorBrokerResource.KafkaName, scheme: "tcp", env: "ASPIRE_KAFKA_PORT")
            .WithEndpoint(name: ActorBrokerResource.AkkaName, scheme: "tcp", env: "ASPIRE_AKKA_PORT")
            .WithHttpEndpoint(name: ActorBrokerResource.HttpName, env: "ASPIRE_HTTP_PORT")
            .WithArgs(context => AddArguments(broker, context))
            .WithHttpHealthCheck("/healthz/ready", endpointName: ActorBrokerResource.HttpName)
            .WithUrlForEndpoint(ActorBrokerResource.HttpName, url => url.DisplayText = "Dashboard")
            .ExcludeFromManifest();
    }

    /// <summary>
    /// Creates a topic before starting any resources that wait for the broker. If the broker rejects the topic, those resources do not
    /// start. A topic that already exists in the data directory is left unchanged.
    /// </summary>
    /// <param name="configs">Topic configs, such as <c>cleanup.policy</c>.</param>
    /// <exception cref="ArgumentException">This topic was already added to the broker.</exception>
    public static IResourceBuilder<ActorBrokerResource> WithTopic(
        this IResourceBuilder<ActorBrokerResource> broker, string topic, int partitions = 1,
            IReadOnlyDictionary<string, string>? configs = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(partitions);
        var options = configs?.Select(config => $"--config={config.Key}={config.Value}") ?? [];
        broker.Resource.Topics.Add(topic, [$"--topic={topic}", $"--partitions={partitions}", .. options]);
        return broker;
    }

    /// <summary>
    /// Configures a broker setting, such as <c>auto.create.topics.enable</c>. If the key is unknown, the broker logs it and does not start.
    /// </summary>
    /// <exception cref="ArgumentException">The key configures the listeners or the data directory.</exception>
    public static IResourceBuilder<ActorBrokerResource> WithConfig(
        this IResourceBuilder<ActorBrokerResource> broker, string key, string value) =>
        OwnKeys.Contains(key)
            ? throw new ArgumentException(
                $"'{key}' is managed by AddActorBroker and WithDataDirectory and can't be set directly.", nameof(key))
            : broker.WithArgs("--set", $"{key}={value}");

    /// <summary>Also serves RabbitMQ clients (AMQP 0-9-1), at <see cref="ActorBrokerResource.AmqpUri"/>.</summary>
    /// <param name="port">The port for AMQP clients, or null for any free port.</param>
    public static IResourceBuilder<ActorBrokerResource> WithAmqp(this IResourceBuilder<ActorBrokerResource> broker, int? port = null) =>
        broker.WithEndpoint(port, name: ActorBrokerResource.AmqpName, scheme: "tcp", env: "ASPIRE_AMQP_PORT").WithArgs(context =>
        {
            context.Args.Add("--amqp");
            context.Args.Add(ReferenceExpression.Create($"127.0.0.1:{broker.Resource.AmqpEndpoint.Property(EndpointProperty.TargetPort)}"));
        });

    /// <summary>
    /// Also serves a Confluent-compatible schema registry, at <see cref="ActorBrokerResource.SchemaRegistryUrl"/>. A project that
    /// references a broker named <c>kafka</c> receives the URL in the environment variable <c>KAFKA_SCHEMAREGISTRYURL</c>.
    /// </summary>
    /// <param name="port">The port for the registry, or null for any free port.</param>
    public static IResourceBuilder<ActorBrokerResource> WithSchemaRegistry(
        this IResourceBuilder<ActorBrokerResource> broker, int? port = null) =>
        broker.WithHttpEndpoint(port, name: ActorBrokerResource.SchemaRegistryName, env: "ASPIRE_SCHEMA_REGISTRY_PORT")
            .WithConnectionProperty(nameof(ActorBrokerResource.SchemaRegistryUrl), broker.Resource.SchemaRegistryUrl)
            .WithArgs(context =>
            {
                var targetPort = broker.Resource.SchemaRegistryEndpoint.Property(EndpointProperty.TargetPort);
                context.Args.Add("--schema-registry");
                context.Args.Add(ReferenceExpression.Create($"127.0.0.1:{targetPort}"));
            });

    /// <summary>Persists records between runs of the app host. By default, they are stored in a temporary directory.</summary>
    /// <param name="path">The data directory. Relative paths are resolved against the app host project directory.</param>
    public static IResourceBuilder<ActorBrokerResource> WithDataDirectory(this IResourceBuilder<ActorBrokerResource> broker, string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        broker.Resource.DataDirectory = Path.GetFullPath(path, broker.ApplicationBuilder.AppHostDirectory);
        return broker;
    }

    /// <summary>The broker listens on the ports behind Aspire's proxies, and advertises the address of the proxy.</summary>
    private static void AddArguments(ActorBrokerResource broker, CommandLineArgsCallbackContext context)
    {
        var data = broker.DataDirectory ?? context.ExecutionContext.Services.GetRequiredKeyedService<TemporaryDirectory>(broker).Path;
        var kafka = PortOf(broker.KafkaEndpoint);
        var akka = PortOf(broker.AkkaEndpoint);
        var http = PortOf(broker.HttpEndpoint);
        object[] arguments =
        [
            "serve", "--data", data,
            "--http", ReferenceExpression.Create($"127.0.0.1:{http}"),
            "--set", ReferenceExpression.Create($"listeners=PLAINTEXT://127.0.0.1:{kafka},AKKA://127.0.0.1:{akka}"),
            "--set", ReferenceExpression.Create(
                $"advertised.listeners=PLAINTEXT://{broker.KafkaEndpoint.Property(EndpointProperty.HostAndPort)}"),
        ];
        foreach (var argument in arguments) context.Args.Add(argument);

        static EndpointReferenceExpression PortOf(EndpointReference endpoint) => endpoint.Property(EndpointProperty.TargetPort);
    }

    private static async Task CreateTopicsAsync(ActorBrokerResource broker, CancellationToken cancellation)
    {
        var address = await broker.ConnectionStringExpression.GetValueAsync(cancellation).ConfigureAwait(false);
        foreach (var topic in broker.Topics.Values)
            await BrokerCommand.RunAsync(broker.Command, ["topics", "create", .. topic, "--if-not-exists", "-b", address!], cancellation)
                .ConfigureAwait(false);
    }

    /// <summary>A temporary data directory, which the app host's services dispose after they have stopped the broker.</summary>
    private sealed class TemporaryDirectory : IDisposable
    {
        public string Path { get; } = Directory.CreateTempSubdirectory("actorbroker-aspire-").FullName;

        public void Dispose()
        {
            try
            {
                Directory.Delete(Path, recursive: true);
            }
            catch (IOException)
            {
                // The broker is still stopping. The folder stays among the temporary files, which must not fail the app host.
            }
        }
    }
}
