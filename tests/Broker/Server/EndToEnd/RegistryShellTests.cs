using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary><c>cluster registry</c>, the command behind <c>zookeeper-shell.sh</c>.</summary>
public sealed class RegistryShellTests(RunningBroker broker) : IClassFixture<RunningBroker>, IAsyncLifetime
{
    public Task InitializeAsync() => broker.RunAsync("topics create t --partitions 2 --config retention.ms=70000 --if-not-exists");

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("ls /", "[brokers, cluster, config, controller]")]
    [InlineData("ls /brokers/ids", "[0]")]
    [InlineData("ls /brokers/ids/0", "[]")]
    [InlineData("ls /brokers/topics/", "[t]")]
    [InlineData("ls /brokers/topics/t/Partitions", "[0, 1]")]
    [InlineData("get /brokers", "null")]
    [InlineData("get /brokers/topics/t", """{"partitions":{"0":[0],"1":[0]}}""")]
    [InlineData("get /brokers/topics/t/partitions/1/state", """{"leader":0,"leader_epoch":0,"isr":[0]}""")]
    [InlineData("get /config/topics/t", """{"config":{"retention.ms":"70000"}}""")]
    [InlineData("get /controller", """{"brokerid":0}""")]
    public async Task Nodes_are_printed_as_by_ZooKeepers_shell(string command, string expected) =>
        Assert.Equal([expected], (await broker.RunAsync($"cluster registry {command}")).Lines);

    [Fact]
    public async Task The_address_of_a_broker_and_the_cluster_id_are_those_that_clients_see()
    {
        var registered = (await broker.RunAsync("cluster registry get /brokers/ids/0")).Json;
        Assert.Equal(broker.Servers, $"{registered.GetProperty("host")}:{registered.GetProperty("port")}");
        var clusterId = (await broker.RunAsync("cluster cluster-id --json")).Json.GetProperty("clusterId").GetString();
        Assert.Equal(clusterId, (await broker.RunAsync("cluster registry get /cluster/id")).Json.GetProperty("id").GetString());
    }

    [Fact]
    public async Task Every_listed_node_can_be_read()
    {
        var paths = new Queue<string>(["/"]);
        var count = 0;
        for (; paths.TryDequeue(out var path); count++)
        {
            var node = (await broker.RunAsync($"cluster registry get {path} --json")).Json;
            foreach (var child in node.GetProperty("children").EnumerateArray()) paths.Enqueue($"{path.TrimEnd('/')}/{child}");
        }
        Assert.Equal(17, count);
    }

    [Fact]
    public async Task Commands_on_standard_input_continue_after_an_error_and_end_at_quit()
    {
        var (exit, io) = await TestIo.RunAsync(
            "ls /brokers/ids\r\n\nget /nothing\n  get   /controller\nquit\nls /\n", "cluster", "registry", "-b", broker.Servers);
        Assert.Equal(["[0]", """{"brokerid":0}"""], io.Lines);
        Assert.Contains("Node does not exist: '/nothing'", io.Error, StringComparison.Ordinal);
        Assert.Equal(1, exit);
    }

    [Theory]
    [InlineData("get /brokers/ids/7", 1, "Node does not exist")]
    [InlineData("ls /brokers/topics/missing", 1, "Node does not exist")]
    [InlineData("get /config/topics/missing", 1, "Node does not exist")]
    [InlineData("get /brokers/topics/t/partitions/2/state", 1, "Node does not exist")]
    [InlineData("deleteall /brokers/topics/t", 2, "read-only")]
    [InlineData("set /controller 1", 2, "read-only")]
    [InlineData("ls -R /", 2, "Unknown option '-R'")]
    [InlineData("get brokers", 2, "starts with '/'")]
    [InlineData("list", 2, "Unknown command 'list'")]
    [InlineData("--json", 2, "--json requires a command")]
    public async Task Writes_and_unknown_paths_are_errors(string command, int expectedExit, string expectedError)
    {
        var (exit, io) = await TestIo.RunAsync("", ["cluster", "registry", "-b", broker.Servers, .. TestIo.Split(command)]);
        Assert.Contains(expectedError, io.Error, StringComparison.Ordinal);
        Assert.Equal(expectedExit, exit);
        Assert.Empty(io.Out);
    }
}
