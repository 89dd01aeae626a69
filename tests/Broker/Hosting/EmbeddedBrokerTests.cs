using System.Net;
using System.Net.Sockets;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Hosting;

public sealed class EmbeddedBrokerTests : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(90);
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Caller_must_name_either_a_directory_or_memory()
    {
        var neither = await Assert.ThrowsAsync<BrokerConfigException>(() => EmbeddedBroker.StartAsync(new() { InMemory = false }));
        Assert.Contains("no data directory", neither.Message, StringComparison.Ordinal);
        var both = await Assert.ThrowsAsync<BrokerConfigException>(
            () => EmbeddedBroker.StartAsync(new() { InMemory = true, DataDirectory = _folder.Path }));
        Assert.Contains("conflicts", both.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Directory_in_the_configs_is_used()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Configs = { ["log.dirs"] = _folder.Path } });
        Assert.True(File.Exists(Path.Combine(_folder.Path, "meta.properties")));
    }

    [Fact]
    public async Task Several_brokers_run_in_one_process()
    {
        // No other process may get these ports after the brokers have stopped.
        var brokers = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => EmbeddedBroker.StartAsync(new() { InMemory = true, Port = Ports.Free() })));
        Assert.Equal(3, brokers.Select(b => b.BootstrapServers).Distinct().Count());
        foreach (var broker in brokers)
        {
            await broker.DisposeAsync();
            await broker.Stopped;
            await Assert.ThrowsAsync<SocketException>(() => BrokerClient.ConnectAsync(broker));
        }
    }

    [Fact]
    public async Task A_partition_has_a_folder_from_its_first_record_until_its_topic_is_deleted()
    {
        await using var broker = await StartAsync();
        using var client = await TestKafkaClient.ConnectAsync(broker);
        await client.CreateAsync("t", 2);
        await client.ProduceAsync("t", 1, "first");
        Assert.Equal(["t-1"], Folders("t"));
        await client.DeleteTopicAsync("t");
        await UntilAsync(() => Folders("t-").All(f => f.EndsWith("-delete", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_broker_creates_the_folder_of_a_partition_later_if_it_could_not_at_first()
    {
        await using var broker = await StartAsync();
        using var client = await TestKafkaClient.ConnectAsync(broker);
        var obstacle = _folder.Write("t-0", "no folder");
        await client.CreateAsync("t", 1);
        Assert.Equal(ErrorCode.KafkaStorageError, await client.ErrorOfProduceAsync("t", 0, TestBatch.Of("rejected")));
        File.Delete(obstacle);
        await UntilAsync(async () => await client.ErrorOfProduceAsync("t", 0, TestBatch.Of("stored")) == ErrorCode.None);
        Assert.Equal(["stored"], await client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task New_partitions_are_created_in_the_directory_with_the_fewest()
    {
        var a = Path.Combine(_folder.Path, "a");
        var b = Path.Combine(_folder.Path, "b");
        await using var broker = await EmbeddedBroker.StartAsync(new()
        {
            DataDirectory = _folder.Path,
            Configs = new Dictionary<string, string?> { ["log.dirs"] = $"{a},{b}" },
        });
        using var client = await TestKafkaClient.ConnectAsync(broker);
        await client.CreateAsync("t", 6);
        for (var partition = 0; partition < 6; partition++) await client.ProduceAsync("t", partition, "first");
        Assert.Equal(3, Directory.GetDirectories(a, "t-*").Length);
        Assert.Equal(3, Directory.GetDirectories(b, "t-*").Length);
    }

    [Fact]
    public async Task A_folder_without_a_topic_is_renamed_as_stray()
    {
        await (await StartAsync()).DisposeAsync();
        Directory.CreateDirectory(Path.Combine(_folder.Path, "lost-0"));
        await using var broker = await StartAsync();
        var stray = Assert.Single(Folders("lost-"));
        Assert.EndsWith("-stray", stray, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_start_fails_if_there_are_partitions_without_metadata(bool hasRecords)
    {
        await using (var broker = await StartAsync())
        {
            using var client = await TestKafkaClient.ConnectAsync(broker);
            await client.CreateAsync("t", 1);
            if (hasRecords) await client.ProduceAsync("t", 0, "first");
        }
        Directory.Move(Path.Combine(_folder.Path, "__cluster_metadata"), Path.Combine(_folder.Path, "elsewhere"));
        var refused = await Assert.ThrowsAsync<LogStorageException>(() => StartAsync());
        Assert.Contains("__cluster_metadata", refused.Message, StringComparison.Ordinal);
        Assert.Equal(hasRecords ? ["t-0"] : [], Folders("t-"));

        // Following the errors' advice starts an empty broker.
        if (hasRecords) Directory.Move(Path.Combine(_folder.Path, "t-0"), Path.Combine(_folder.Path, "elsewhere", "t-0"));
        else foreach (var file in Directory.GetFiles(_folder.Path, "superblock.*")) File.Delete(file);
        await (await StartAsync()).DisposeAsync();
    }

    [Fact]
    public async Task The_start_fails_at_once_if_the_metadata_can_t_be_read()
    {
        await (await StartAsync()).DisposeAsync();
        var journal = Path.Combine(_folder.Path, "__cluster_metadata", "journal");
        Directory.Delete(journal, recursive: true);
        await File.WriteAllTextAsync(journal, "no folder");
        var refused = await Assert.ThrowsAsync<LogStorageException>(() => StartAsync());
        Assert.Contains("__cluster_metadata", refused.Message, StringComparison.Ordinal);
        File.Delete(journal);
        await (await StartAsync()).DisposeAsync();
    }

    [Fact]
    public async Task The_metadata_can_be_in_any_directory()
    {
        var a = Path.Combine(_folder.Path, "a");
        var b = Path.Combine(_folder.Path, "b");
        await using (var broker = await StartAsync(("log.dirs", a)))
        {
            using var client = await BrokerClient.ConnectAsync(broker);
            await client.AskAsync(new CreateTopicsRequest([new() { Name = "t" }]));
        }
        await using (var broker = await StartAsync(("log.dirs", $"{b},{a}")))
        {
            using var client = await BrokerClient.ConnectAsync(broker);
            Assert.Equal("t", Assert.Single((await client.AskAsync(new MetadataRequest())).Topics).Name);
        }
    }

    [Fact]
    public async Task An_empty_partition_takes_records_after_a_restart()
    {
        await using (var broker = await StartAsync())
        {
            using var client = await TestKafkaClient.ConnectAsync(broker);
            await client.CreateAsync("t", 1);
        }
        await using (var broker = await StartAsync())
        {
            using var client = await TestKafkaClient.ConnectAsync(broker);
            Assert.Empty(Folders("t-"));
            Assert.Equal(0, await client.ProduceAsync("t", 0, "first"));
        }
    }

    [Fact]
    public async Task A_data_directory_belongs_to_one_broker()
    {
        await using (await StartAsync())
        {
            var used = await Assert.ThrowsAsync<LogStorageException>(() => StartAsync());
            Assert.Contains(_folder.Path, used.Message, StringComparison.Ordinal);
        }
        var foreign = await Assert.ThrowsAsync<LogStorageException>(() => StartAsync(("broker.id", "7")));
        Assert.Contains("broker 0", foreign.Message, StringComparison.Ordinal);
        await (await StartAsync()).DisposeAsync();
    }

    [Fact]
    public async Task The_start_fails_if_a_port_is_in_use_and_unlocks_the_data_directory()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;
        var refused = await Assert.ThrowsAsync<IOException>(
            () => EmbeddedBroker.StartAsync(new() { DataDirectory = _folder.Path, Port = port }));
        Assert.Contains($"PLAINTEXT://127.0.0.1:{port}", refused.Message, StringComparison.Ordinal);
        await (await StartAsync()).DisposeAsync();
    }

    [Fact]
    public async Task For_a_listener_on_all_interfaces_Metadata_has_the_address_to_which_the_client_connected()
    {
        await using var broker = await StartAsync(("listeners", "PLAINTEXT://:0"));
        using var client = await BrokerClient.ConnectAsync(broker);
        Assert.Equal("127.0.0.1", Assert.Single((await client.AskAsync(new MetadataRequest())).Brokers).Host);
    }

    [Fact]
    public async Task Metadata_has_the_advertised_address_of_the_clients_listener()
    {
        var inner = Ports.Free();
        var outer = Ports.Free();
        await using var broker = await StartAsync(
            ("listeners", $"INNER://127.0.0.1:{inner},OUTER://127.0.0.1:{outer}"),
            ("advertised.listeners", "INNER://inner.example:1234,OUTER://outer.example:9"),
            ("listener.security.protocol.map", "INNER:PLAINTEXT,OUTER:PLAINTEXT"));
        foreach (var (port, advertised) in new[] { (inner, ("inner.example", 1234)), (outer, ("outer.example", 9)) })
        {
            using var client = await BrokerClient.ConnectAsync($"127.0.0.1:{port}");
            var returned = Assert.Single((await client.AskAsync(new MetadataRequest())).Brokers);
            Assert.Equal(advertised, (returned.Host, returned.Port));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_thousand_partitions_are_created_and_survive_a_restart()
    {
        await using (var broker = await StartAsync())
        {
            using var client = await BrokerClient.ConnectAsync(broker);
            var made = await client.AskAsync(new CreateTopicsRequest([new() { Name = "many", NumPartitions = 1000 }]));
            Assert.Equal(ErrorCode.None, made.Topics[0].ErrorCode);
        }
        await using (var broker = await StartAsync())
        {
            using var client = await BrokerClient.ConnectAsync(broker);
            Assert.Equal(1000, (await client.AskAsync(new MetadataRequest())).Topics[0].Partitions.Length);
        }
    }

    [Theory]
    [InlineData("metadata")] // This actor closes the logs.
    [InlineData("logs")]
    public async Task A_broker_stops_when_one_of_its_actors_fails_and_can_start_again(string part)
    {
        var broker = await StartAsync();
        broker.System.ActorSelection($"/user/broker/{part}").Tell(PoisonPill.Instance);
        await broker.Stopped.WaitAsync(MaxWait);
        await (await StartAsync()).DisposeAsync();
    }

    [Fact]
    public async Task The_start_fails_at_once_if_an_actor_can_t_start()
    {
        var port = $"{Ports.Free()}";
        await Assert.ThrowsAsync<OperationCanceledException>(() => StartAsync(
            ("akka.actor.provider", "cluster"), ("akka.cluster.sharding.state-store-mode", "nonsense"),
            ("akka.remote.dot-netty.tcp.hostname", "\"127.0.0.1\""), ("akka.remote.dot-netty.tcp.port", port),
            ("controller.quorum.voters", $"0@127.0.0.1:{port}")).WaitAsync(MaxWait));
    }

    private Task<EmbeddedBroker> StartAsync(params (string Key, string Value)[] configs) => EmbeddedBroker.StartAsync(new()
    {
        DataDirectory = _folder.Path,
        Configs = configs.ToDictionary(c => c.Key, c => (string?)c.Value),
    });

    private IEnumerable<string> Folders(string start) =>
        Directory.GetDirectories(_folder.Path, start + "*").Select(d => Path.GetFileName(d));
}
