using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>
/// A single broker that runs as a process on this machine. Its connection string is <c>HOST:PORT</c>, which Kafka clients and
/// ActorBroker.Client use as <c>bootstrap.servers</c>.
/// </summary>
public sealed class ActorBrokerResource : ExecutableResource, IResourceWithConnectionString
{
    internal const string KafkaName = "kafka", AkkaName = "akka", HttpName = "http", AmqpName = "amqp";
    internal const string SchemaRegistryName = "schema-registry";

    internal ActorBrokerResource(string name, string command, string workingDirectory) : base(name, command, workingDirectory)
    {
    }

    public EndpointReference KafkaEndpoint => new(this, KafkaName);

    /// <summary>The endpoint for the dashboard, metrics, health checks and REST API.</summary>
    public EndpointReference HttpEndpoint => new(this, HttpName);

    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"{KafkaEndpoint.Property(EndpointProperty.HostAndPort)}");

    /// <summary>The gateway's actor path for Akka.Remote applications, for example to pass to <c>WithEnvironment</c>.</summary>
    public ReferenceExpression GatewayPath =>
        ReferenceExpression.Create($"akka.tcp://actorbroker@{AkkaEndpoint.Property(EndpointProperty.HostAndPort)}/user/gateway");

    /// <summary>The connection string for RabbitMQ clients. Requires <see cref="ActorBrokerBuilderExtensions.WithAmqp"/>.</summary>
    public ReferenceExpression AmqpUri =>
        ReferenceExpression.Create($"amqp://guest:guest@{AmqpEndpoint.Property(EndpointProperty.HostAndPort)}/");

    /// <summary>The value for <c>schema.registry.url</c>. Requires <see cref="ActorBrokerBuilderExtensions.WithSchemaRegistry"/>.</summary>
    public ReferenceExpression SchemaRegistryUrl => ReferenceExpression.Create($"{SchemaRegistryEndpoint.Property(EndpointProperty.Url)}");

    internal EndpointReference SchemaRegistryEndpoint => new(this, SchemaRegistryName);

    internal EndpointReference AmqpEndpoint => new(this, AmqpName);

    internal EndpointReference AkkaEndpoint => new(this, AkkaName);

    /// <summary>The data directory. With null, the records are deleted when the app host ends.</summary>
    internal string? DataDirectory { get; set; }

    /// <summary>The arguments of <c>actorbroker topics create</c> for each topic.</summary>
    internal Dictionary<string, string[]> Topics { get; } = [];
}
