using System.Globalization;
using ActorBroker.Protocol;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>The role of a broker's node in the Akka cluster.</summary>
internal static class BrokerRole
{
    private const string Prefix = "broker-";

    /// <summary>Returns the role of the broker with this id.</summary>
    public static string Of(BrokerId broker) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{broker.Value}");

    /// <summary>Returns the broker of a member, or null if the member is not a broker.</summary>
    public static BrokerId? Of(Member member)
    {
        foreach (var role in member.Roles)
        {
            if (role.StartsWith(Prefix, StringComparison.Ordinal)
                && int.TryParse(role.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var id))
                return new BrokerId(id);
        }
        return null;
    }
}
