using System.Security.Cryptography;
using System.Text;
using ActorBroker.Configuration;
using ActorBroker.Core.Configs;
using ActorBroker.Hosting.Options;

namespace ActorBroker.Server.Serving;

/// <summary>Checks <c>zookeeper.connect</c>. Kafka's brokers with the same address form one cluster. Here each broker would run alone, so
/// only a single broker may start with that key and without voters.</summary>
internal static class ZooKeeperAddress
{
    public const string Key = "zookeeper.connect";

    /// <summary>The first port of the suggested voters. Kafka's tutorials use the ports after 9092 for further brokers.</summary>
    private const int VoterPort = 4053;

    /// <returns>A lock that keeps further brokers of this machine from using the address, or null if the broker needs none.</returns>
    /// <exception cref="BrokerConfigException">The broker is one of several.</exception>
    public static FileStream? Claim(BrokerOptions options)
    {
        if (options.Cluster.IsClustered || options.Settings[Key] is not { Length: > 0 } address) return null;
        var isLocal = ConfigRule.Elements(address.Split('/')[0]).All(server => OpenPorts.IsLoopback(HostOf(server)));
        // This broker can't see brokers on other machines. But one of three brokers has an id above 1, and a cluster has replicas.
        if (!isLocal && options.Id.Value > 1)
            throw Refusal(options, isLocal, $"broker {options.Id} appears to be part of a multi-broker cluster");
        if (!isLocal && options.Settings.Given.Any(IsReplicated))
            throw Refusal(options, isLocal, "a configured replication factor requires multiple brokers");
        var name = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(address.Replace("localhost", "127.0.0.1"))))[..16];
        var path = Path.Combine(Path.GetTempPath(), $"actorbroker-zookeeper-{name}.lock");
        try
        {
            // The file is opened only for reading, because it may belong to another user.
            return new FileStream(path, File.Exists(path) ? FileMode.Open : FileMode.OpenOrCreate, FileAccess.Read, FileShare.None);
        }
        catch (IOException) when (File.Exists(path))
        {
            throw Refusal(options, isLocal, "another broker on this machine is using the same address");
        }
    }

    private static string HostOf(string server) => (server.LastIndexOf(':') is > 0 and var colon ? server[..colon] : server).Trim('[', ']');

    private static bool IsReplicated(KeyValuePair<string, string> given) =>
        given.Key.EndsWith("replication.factor", StringComparison.Ordinal) && given.Value != "1";

    private static BrokerConfigException Refusal(BrokerOptions options, bool isLocal, string reason)
    {
        var voters = Enumerable.Range(Math.Max(0, options.Id.Value - 2), 3)
            .Select((id, i) => isLocal ? $"{id}@127.0.0.1:{VoterPort + i}" : $"{id}@HOST{id}:{VoterPort}");
        return new BrokerConfigException(
        [
            $"{Key} = {options.Settings[Key]}: {reason}, but ActorBroker does not use ZooKeeper to form a cluster.",
            "Add this line to each broker's configuration file, substituting your broker IDs and hosts (in a container, set "
            + "KAFKA_CONTROLLER_QUORUM_VOTERS):",
            $"    {KafkaCluster.VotersKey}={string.Join(',', voters)}",
            $"Then start all the brokers with empty data directories. If this broker is meant to run standalone, remove {Key} instead.",
        ]);
    }
}
