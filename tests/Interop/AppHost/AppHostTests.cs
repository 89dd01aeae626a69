using System.Net.Http.Json;
using System.Reflection;
using ActorBroker.Client;
using Aspire.Hosting.Testing;

namespace ActorBroker.Tests.Interop.AppHost;

[Trait("Category", "Process")]
public sealed class AppHostTests : IDisposable
{
    private static readonly string Executable =
        typeof(AppHostTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(each => each.Key == "Broker").Value!
        + (OperatingSystem.IsWindows() ? ".exe" : "");

    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(4));

    public void Dispose() => _timeout.Dispose();

    [Fact]
    public async Task A_broker_becomes_healthy_with_its_topics_and_its_dashboard_and_a_refused_topic_is_an_error()
    {
        await using var builder = DistributedApplicationTestingBuilder.Create();
        var kafka = builder.AddActorBroker("kafka", executable: Executable)
            .WithConfig("auto.create.topics.enable", "false")
            .WithAmqp()
            .WithTopic("orders", partitions: 3)
            .WithTopic("prices", configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        builder.AddActorBroker("wrong", executable: Executable).WithTopic("no topic!");
        await using var app = await builder.BuildAsync(_timeout.Token);
        await app.StartAsync(_timeout.Token);
        var healthy = await app.ResourceNotifications.WaitForResourceHealthyAsync("kafka", _timeout.Token);

        await using (var client = await ActorBrokerClient.ConnectAsync((await app.GetConnectionStringAsync("kafka", _timeout.Token))!))
        {
            var producer = client.CreateProducer<string>();
            Assert.Equal(0, (await producer.SendAsync(new("orders", null, "first") { Partition = 2 })).Offset);
            var refused = await Assert.ThrowsAsync<KafkaException>(async () => await producer.SendAsync(new("prices", null, "no key")));
            Assert.Equal(Protocol.ErrorCode.InvalidRecord, refused.Code);
        }
        using var http = new HttpClient();
        var dashboard = Assert.Single(healthy.Snapshot.Urls, url => url.DisplayProperties.DisplayName == "Dashboard");
        Assert.Contains("ActorBroker", await http.GetStringAsync(dashboard.Url, _timeout.Token), StringComparison.Ordinal);

        // The gateway is the listener that sends Kafka clients away.
        var gateway = new Uri((await kafka.Resource.GatewayPath.GetValueAsync(_timeout.Token))!);
        var stray = await Assert.ThrowsAnyAsync<IOException>(() => ActorBrokerClient.ConnectAsync($"{gateway.Host}:{gateway.Port}"));
        Assert.Contains("Akka.Remote", stray.Message, StringComparison.Ordinal);

        var amqp = new Uri((await kafka.Resource.AmqpUri.GetValueAsync(_timeout.Token))!);
        using var socket = new System.Net.Sockets.TcpClient();
        await socket.ConnectAsync(amqp.Host, amqp.Port, _timeout.Token);
        await socket.GetStream().WriteAsync("AMQP\0\0\x09\x01"u8.ToArray(), _timeout.Token);
        var frameType = new byte[1];
        await socket.GetStream().ReadExactlyAsync(frameType, _timeout.Token);
        Assert.Equal(1, frameType[0]); // The frame has the method connection.start.

        var failure = await Assert.ThrowsAsync<DistributedApplicationException>(
            () => app.ResourceNotifications.WaitForResourceHealthyAsync("wrong", _timeout.Token));
        Assert.Contains("INVALID_TOPIC", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_referencing_resource_gets_the_URL_of_the_schema_registry()
    {
        await using var builder = DistributedApplicationTestingBuilder.Create();
        var kafka = builder.AddActorBroker("kafka", executable: Executable)
            .WithSchemaRegistry()
            .WithTopic("orders", configs: new Dictionary<string, string> { ["value.schema.validation"] = "payload" });
        builder.AddExecutable("shop", Executable, ".", "--version").WithReference(kafka).WaitFor(kafka);
        await using var app = await builder.BuildAsync(_timeout.Token);
        await app.StartAsync(_timeout.Token);
        var shop = await app.ResourceNotifications.WaitForResourceAsync(
            "shop", update => update.Snapshot.ExitCode is not null, _timeout.Token);

        var url = Assert.Single(shop.Snapshot.EnvironmentVariables, variable => variable.Name == "KAFKA_SCHEMAREGISTRYURL").Value;
        Assert.Equal(await kafka.Resource.SchemaRegistryUrl.GetValueAsync(_timeout.Token), url);
        using var http = new HttpClient();
        var registration = new { schema = "\"int\"" };
        using var response = await http.PostAsJsonAsync($"{url}/subjects/orders-value/versions", registration, _timeout.Token);
        response.EnsureSuccessStatusCode();
        await using var client = await ActorBrokerClient.ConnectAsync((await app.GetConnectionStringAsync("kafka", _timeout.Token))!);
        byte[] zeroWithFirstSchema = [0, 0, 0, 0, 1, 0];
        Assert.Equal(0, (await client.CreateProducer<byte[]>().SendAsync(new("orders", null, zeroWithFirstSchema))).Offset);
    }

    [Fact]
    public async Task A_data_directory_keeps_the_records_for_the_next_run()
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-");
        for (var run = 0; run < 2; run++)
        {
            await using var builder = DistributedApplicationTestingBuilder.Create();
            builder.AddActorBroker("kafka", executable: Executable).WithDataDirectory(folder.FullName).WithTopic("orders");
            await using var app = await builder.BuildAsync(_timeout.Token);
            await app.StartAsync(_timeout.Token);
            await app.ResourceNotifications.WaitForResourceHealthyAsync("kafka", _timeout.Token);
            await using var client = await ActorBrokerClient.ConnectAsync((await app.GetConnectionStringAsync("kafka", _timeout.Token))!);
            Assert.Equal(run, (await client.CreateProducer<string>().SendAsync(new("orders", null, "v"))).Offset);
        }
        folder.Delete(recursive: true);
    }

    [Fact]
    public void Wrong_use_fails_while_the_app_host_is_built()
    {
        using var builder = DistributedApplicationTestingBuilder.Create();
        var missing = Assert.Throws<FileNotFoundException>(() => builder.AddActorBroker("missing", executable: "nowhere"));
        Assert.Contains("dotnet tool install", missing.Message, StringComparison.Ordinal);
        var kafka = builder.AddActorBroker("kafka", executable: Executable).WithTopic("orders");
        Assert.Throws<ArgumentException>(() => kafka.WithTopic("orders", partitions: 2));
        Assert.Throws<ArgumentException>(() => kafka.WithConfig("listeners", "PLAINTEXT://:9092"));
    }
}
