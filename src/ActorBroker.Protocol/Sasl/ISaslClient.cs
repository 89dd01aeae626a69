using System.Text;

namespace ActorBroker.Protocol.Sasl;

/// <summary>The client's side of one authentication.</summary>
internal interface ISaslClient
{
    /// <summary>Returns the next token to send, or null if the server has proved what it must and the authentication is complete.</summary>
    /// <param name="challenge">The server's answer to the last token; empty before the first one.</param>
    /// <exception cref="SaslException">The answer is not of this mechanism, or the server does not know the password.</exception>
    byte[]? Next(ReadOnlySpan<byte> challenge);
}

/// <summary>The other side does not speak the mechanism, or can't prove that it knows the password.</summary>
internal sealed class SaslException(ErrorCode code, string message) : Exception(message)
{
    public SaslException(string message) : this(ErrorCode.SaslAuthenticationFailed, message)
    {
    }

    public ErrorCode Code { get; } = code;
}

/// <summary>The client's side of PLAIN (RFC 4616).</summary>
internal sealed class PlainClient(string user, string password) : ISaslClient
{
    private bool _sent;

    public byte[]? Next(ReadOnlySpan<byte> challenge)
    {
        if (_sent) return null;
        _sent = true;
        return Encoding.UTF8.GetBytes($"\0{user}\0{password}");
    }
}
