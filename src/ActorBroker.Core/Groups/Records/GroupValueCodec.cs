using System.Collections.Immutable;
using ActorBroker.Core.Security;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups.Records;

/// <summary>Value of a classic group, versions 0-4. v1 adds the rebalance timeout, v2 the time of the last change of state,
/// v3 the instance id; v4 is flexible.</summary>
internal static class GroupValueCodec
{
    /// <summary>The flexible version is written only if a member has a principal, which needs a tagged field.</summary>
    private const short Written = 3, WrittenWithUsers = 4;

    private const uint UserTag = 1000;

    public static GroupMetadata Read(ref WireReader wire)
    {
        var version = wire.Int16();
        if (version is < 0 or > 4) throw new WireException($"Unknown version {version} of a group.");
        var flexible = version >= 4;
        var protocolType = wire.String(flexible);
        var generation = wire.Int32();
        var protocol = wire.NullableString(flexible);
        var leader = wire.NullableString(flexible);
        var changedAt = version >= 2 ? WireTime.Read(wire.Int64()) : null;
        var members = ImmutableArray.CreateBuilder<StoredMember>();
        for (var left = wire.ArrayLength(flexible); left > 0; left--) members.Add(ReadMember(ref wire, version, flexible));
        if (flexible) wire.SkipTags();
        return new(protocolType, generation, protocol, leader, changedAt, members.ToImmutable());
    }

    public static void Write(WireWriter wire, GroupMetadata group)
    {
        var flexible = group.Members.Any(member => member.Principal is not null);
        wire.Int16(flexible ? WrittenWithUsers : Written);
        wire.String(group.ProtocolType, flexible);
        wire.Int32(group.Generation);
        wire.NullableString(group.Protocol, flexible);
        wire.NullableString(group.Leader, flexible);
        wire.Int64(WireTime.Write(group.StateChangedAt));
        wire.ArrayLength(group.Members.Length, flexible);
        foreach (var member in group.Members)
        {
            wire.String(member.MemberId, flexible);
            wire.NullableString(member.InstanceId, flexible);
            wire.String(member.ClientId, flexible);
            wire.String(member.ClientHost, flexible);
            wire.Int32((int)member.RebalanceTimeout.TotalMilliseconds);
            wire.Int32((int)member.SessionTimeout.TotalMilliseconds);
            wire.Bytes(member.Subscription.Span, flexible);
            wire.Bytes(member.Assignment.Span, flexible);
            if (flexible) WriteUser(wire, member.Principal);
        }
        if (flexible) wire.NoTags();
    }

    private static void WriteUser(WireWriter wire, KafkaPrincipal? principal)
    {
        wire.TagCount(principal is null ? 0 : 1);
        if (principal is not { } user) return;
        var tag = wire.BeginTag(UserTag);
        wire.String(user.Name, flexible: true);
        wire.EndTag(tag);
    }

    private static KafkaPrincipal? ReadUser(ref WireReader wire)
    {
        KafkaPrincipal? principal = null;
        var tags = wire.Tags();
        while (wire.Next(ref tags))
            if (tags.Number == UserTag) principal = new(KafkaPrincipal.User, wire.String(flexible: true));
        return principal;
    }

    private static StoredMember ReadMember(ref WireReader wire, short version, bool flexible)
    {
        var memberId = wire.String(flexible);
        var instanceId = version >= 3 ? wire.NullableString(flexible) : null;
        var clientId = wire.String(flexible);
        var clientHost = wire.String(flexible);
        var rebalanceTimeoutMs = version >= 1 ? wire.Int32() : (int?)null;
        var sessionTimeoutMs = wire.Int32();
        var subscription = wire.Bytes(flexible);
        var assignment = wire.Bytes(flexible);
        return new(memberId, instanceId, clientId, clientHost, TimeSpan.FromMilliseconds(rebalanceTimeoutMs ?? sessionTimeoutMs),
            TimeSpan.FromMilliseconds(sessionTimeoutMs), subscription, assignment)
        {
            Principal = flexible ? ReadUser(ref wire) : null,
        };
    }
}
