using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>Replicas of several partitions in the form of Kafka's tools: <c>1:2,2:3</c> for two partitions.</summary>
internal static class ReplicaLists
{
    /// <exception cref="UsageException">The text is not such a list; the message names the flag.</exception>
    public static BrokerId[][] Parse(string flag, string text) =>
        Array.ConvertAll(text.Split(','), part => Array.ConvertAll(part.Split(':'), broker =>
            int.TryParse(broker, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                ? new BrokerId(id)
                : throw new UsageException($"{flag}: invalid broker ID '{broker}'")));
}
