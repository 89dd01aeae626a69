using System.Net;

namespace ActorBroker.Protocol;

/// <summary>Formats the addresses by which the broker counts connections and ACLs match clients.</summary>
internal static class AddressText
{
    /// <summary>A socket for both IPv4 and IPv6 reports an IPv4 address in its IPv6 form. This method returns the IPv4 form.</summary>
    public static string Of(IPAddress address) => (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
}
