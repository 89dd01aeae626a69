using System.Security.Cryptography;
using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.StoredData;

/// <summary>A broker that rejects its data directory changes nothing in it, so the release that wrote it can still open it.</summary>
public sealed class RejectedDirectoryTests
{
    [Theory]
    [InlineData("4-single", "broker.id", "7", "belongs to broker 1")]
    [InlineData("4-single", "cluster.id", "AAAAAAAAAAAAAAAAAAAAAg", "Correct or remove this setting")]
    [InlineData("4-cluster", "akka.actor.provider", "local", "contains metadata for a cluster")]
    public async Task The_configuration_does_not_fit(string archive, string key, string value, string message)
    {
        await using var cluster = new StoredCluster(archive);
        cluster.Configs[key] = value;
        if (key == "akka.actor.provider") cluster.Configs["controller.quorum.voters"] = "";
        await AssertRejectedAsync(cluster, message);
    }

    [Fact]
    public async Task The_metadata_are_missing()
    {
        await using var cluster = new StoredCluster("4-single");
        Directory.Delete(cluster.PathOf("broker-1", "__cluster_metadata"), recursive: true);
        await AssertRejectedAsync(cluster, "no data directory has a __cluster_metadata");
    }

    [Theory]
    [InlineData("4-single")]
    [InlineData("9-single")]
    public async Task Only_the_journal_shows_that_another_broker_owns_it(string archive)
    {
        await using var cluster = new StoredCluster(archive);
        File.Delete(cluster.PathOf("broker-1", "meta.properties"));
        cluster.Configs["broker.id"] = "7";
        await AssertRejectedAsync(cluster, "belongs to broker 1");
    }

    [Theory]
    [InlineData("9-single", "journal")]
    [InlineData("9-cluster", "quorum")]
    public async Task A_later_release_has_written_the_journal(string archive, string journal)
    {
        await using var cluster = new StoredCluster(archive);
        var later = new MetadataEvent.MetadataVersionRaised(MetadataVersions.Supported.Max + 1);
        foreach (var directory in Directory.GetDirectories(cluster.PathOf(), "broker-*"))
        {
            using var store = VoterStore.Open(
                PhysicalFileSystem.Instance, Path.Combine(directory, "__cluster_metadata", journal), () => 0, NullLogger.Instance);
            var voter = new QuorumVoter(new(1), store.Load()!, static () => 2, QuorumLimits.Default);
            var events = WireWriter.ToBytes(wire => MetadataEvent.Codec.WriteAll(wire, [later]));
            store.Run(new VoterEffect.Write(voter.Tail.End, [new(voter.Tail.LastEpoch, events)]));
            store.Flush();
        }
        await AssertRejectedAsync(cluster, "was written by a later release");
    }

    private static async Task AssertRejectedAsync(StoredCluster cluster, string message)
    {
        var before = Describe(cluster.PathOf());
        var failure = await Assert.ThrowsAnyAsync<Exception>(cluster.StartAsync);
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        Assert.Equal(before, Describe(cluster.PathOf()));
    }

    private static List<string> Describe(string root) =>
    [
        .. from path in Directory.GetFileSystemEntries(root, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
           let content = File.Exists(path) ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))) : ""
           select $"{path} {File.GetLastWriteTimeUtc(path):O} {content}",
    ];
}
