using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>A voter of the metadata quorum with the address of its actor system.</summary>
[BrokerStructure]
internal sealed partial record VoterAddress(BrokerId Id, string Host, int Port)
{
    /// <summary>True if the voter has an address. A broker without a cluster has none.</summary>
    public bool IsKnown => Port > 0;

    public static VoterAddress Unknown(BrokerId id) => new(id, "", 0);

    /// <summary>Reads <c>ID@HOST:PORT</c>. The host may be in brackets.</summary>
    public static bool TryParse(string text, out VoterAddress voter)
    {
        voter = Unknown(BrokerId.None);
        var at = text.IndexOf('@', StringComparison.Ordinal);
        return at > 0 && int.TryParse(text.AsSpan(0, at), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            && TryParse(new BrokerId(id), text[(at + 1)..], out voter);
    }

    /// <summary>Reads <c>HOST:PORT</c>. The host may be in brackets.</summary>
    public static bool TryParse(BrokerId id, string text, out VoterAddress voter)
    {
        voter = Unknown(BrokerId.None);
        var colon = text.LastIndexOf(':');
        if (colon <= 0 || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port))
            return false;
        if (port is < 1 or > ushort.MaxValue) return false;
        voter = new VoterAddress(id, text[..colon].Trim('[', ']'), port);
        return true;
    }

    public override string ToString() => !IsKnown ? $"{Id}" : Id.IsNone ? $"{Host}:{Port}" : $"{Id}@{Host}:{Port}";
}
