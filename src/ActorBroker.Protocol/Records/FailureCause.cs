using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Protocol.Records;

/// <summary>Identifies what a set of dead letters has in common: the origin, the group, the reason, and the exception type or, without
/// one, the message.</summary>
/// <remarks>A filter by name can't select letters that lack a header, and a header can contain text that no command line can carry. An id
/// selects exactly the letters of one cause. Commands and brokers both compute it, so it must not change between releases.</remarks>
internal static class FailureCause
{
    /// <summary>The number of hexadecimal digits in an id.</summary>
    public const int IdLength = 16;

    /// <summary>Only the start of a message counts, so a letter keeps its cause when its message is truncated.</summary>
    private const int MessageLength = 200;

    /// <param name="info">Null if the record is not a dead letter. All such records have the same id.</param>
    public static string IdOf(DeadLetterInfo? info)
    {
        var text = new StringBuilder();
        if (info is not null)
        {
            var message = info.ExceptionType is null ? info.Message?[..Math.Min(info.Message.Length, MessageLength)] : null;
            foreach (var part in (string?[])[info.Topic, info.Group, DeadLetterInfo.NameOf(info.Reason), info.ExceptionType, message])
                text.Append(part?.Length).Append(':').Append(part);
        }

        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text.ToString())), 0, IdLength / 2).ToLowerInvariant();
    }
}
