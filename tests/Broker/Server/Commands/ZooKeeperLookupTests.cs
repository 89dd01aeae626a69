using ActorBroker.Server.Commands;
using ActorBroker.Server.Serving;

namespace ActorBroker.Tests.Broker.Server.Commands;

/// <summary>How <c>--zookeeper</c> finds the brokers of this machine.</summary>
public sealed class ZooKeeperLookupTests : IDisposable
{
    private static readonly LocalBroker One = new("127.0.0.1:9093", "a", "localhost:2181");

    private readonly string _folder = Directory.CreateTempSubdirectory("brokers").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("localhost:2181", "127.0.0.1:9093,127.0.0.1:9094")]
    [InlineData("127.0.0.1", "127.0.0.1:9093,127.0.0.1:9094")]
    [InlineData("other:2181,[::1]:2181/", "127.0.0.1:9093,127.0.0.1:9094")]
    [InlineData("localhost:2181/shop", "127.0.0.1:9095")]
    [InlineData("ZK2:2181", "127.0.0.1:9096")]
    [InlineData("localhost:2182", "127.0.0.1:9097")]
    [InlineData("remote:2181", "remote:9092")]
    public void An_address_selects_the_brokers_that_were_configured_with_it(string zooKeeper, string expected)
    {
        LocalBroker[] running =
        [
            One, new("127.0.0.1:9094", "a", "127.0.0.1:2181"), new("127.0.0.1:9095", "b", "localhost:2181/shop"),
            new("127.0.0.1:9096", "c", "zk1:2181,zk2:2181"), new("127.0.0.1:9097", "d", ""),
        ];
        Assert.Equal(expected, ZooKeeperLookup.Find(zooKeeper, running));
    }

    [Fact]
    public void A_broker_with_another_zookeeper_address_is_not_used() =>
        Assert.Equal("localhost:9092", ZooKeeperLookup.Find("localhost:2182", [One]));

    [Fact]
    public void Several_matching_clusters_are_an_error_unless_one_has_the_default_port()
    {
        LocalBroker[] running = [new("127.0.0.1:7001", "a", ""), new("127.0.0.1:7002", "b", "")];
        var error = Assert.Throws<UsageException>(() => ZooKeeperLookup.Find("localhost:2181", running));
        Assert.Contains("--bootstrap-server 127.0.0.1:7001 or --bootstrap-server 127.0.0.1:7002", error.Message, StringComparison.Ordinal);
        Assert.Equal("127.0.0.1:9092", ZooKeeperLookup.Find("localhost:2181", [.. running, new("127.0.0.1:9092", "c", "")]));
    }

    [Fact]
    public void An_invalid_address_is_rejected() => Assert.Throws<UsageException>(() => ZooKeeperLookup.Find("localhost:x", []));

    [Fact]
    public void A_broker_is_listed_until_it_stops()
    {
        var brokers = new LocalBrokers(Path.Combine(_folder, "new"));
        Assert.Empty(brokers.Running());
        var other = new LocalBroker("127.0.0.1:9094", "b", "");
        using (brokers.Add(One))
        {
            using (brokers.Add(other)) Assert.Equal([One, other], brokers.Running());
            Assert.Equal([One], brokers.Running());
        }
        Assert.Empty(Directory.GetFiles(_folder, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public void The_file_of_a_crashed_broker_is_ignored_and_deleted()
    {
        var brokers = new LocalBrokers(_folder);
        using (brokers.Add(One)) File.Copy(Directory.GetFiles(_folder).Single(), Path.Combine(_folder, "crashed.broker"));
        Assert.Empty(brokers.Running());
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public void A_directory_that_other_users_can_write_to_is_not_used()
    {
        var brokers = new LocalBrokers(_folder);
        using var listing = brokers.Add(One);
        Assert.Single(brokers.Running());
        if (OperatingSystem.IsWindows()) return; // The directory inherits the permissions of the user profile.
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.OtherWrite);
        Assert.Empty(brokers.Running());
        Assert.Throws<UnauthorizedAccessException>(() => brokers.Add(One));
    }

    [Fact]
    public void A_user_without_a_home_directory_has_no_list() =>
        Assert.Null(LocalBrokers.OfUser(new Dictionary<string, string> { ["HOME"] = "", ["XDG_STATE_HOME"] = "relative" }));
}
