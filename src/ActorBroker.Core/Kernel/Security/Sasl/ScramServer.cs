using System.Security.Cryptography;
using System.Text;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Core.Security.Sasl;

/// <summary>
/// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677) without channel binding. The client proves that it knows the password, and the
/// server that it has the user's credential; neither sends it.
/// </summary>
/// <param name="find">Returns the credential of a user, or one of <see cref="DecoyCredentials"/> for an unknown user. So a client gets the
/// same answers for an unknown user and for a wrong password.</param>
/// <param name="nonce">A random text without commas.</param>
internal sealed class ScramServer(ScramMechanism mechanism, Func<string, ScramCredential> find, string nonce) : ISaslServer
{
    private string _user = "";
    private string _binding = "";
    private string _signed = "";
    private string _nonce = "";
    private ScramCredential? _credential;

    public SaslStep Next(ReadOnlySpan<byte> token) => _credential is null ? First(token) : Final(token, _credential);

    /// <summary>Handles the first token, <c>n,a=authzid,n=user,r=nonce</c>.</summary>
    private SaslStep First(ReadOnlySpan<byte> token)
    {
        var message = ScramMessage.Parse(token);
        var text = Encoding.UTF8.GetString(token);
        if (message[2, 'n'] is not { Length: > 0 } user || message[3, 'r'] is not { Length: > 0 } clientNonce
            || !(text.StartsWith("n,", StringComparison.Ordinal) || text.StartsWith("y,", StringComparison.Ordinal)))
            return new SaslStep.Refused("the first SCRAM message is malformed or requests channel binding");
        _user = ScramMessage.Unescape(user);
        _binding = text[..(text.IndexOf(',', 2) + 1)];
        if (_binding[2..] is not "," and var actingAs && actingAs != $"a={user},")
            return new SaslStep.Refused($"'{_user}' is not allowed to act as another user");
        _credential = find(_user);
        _nonce = clientNonce + nonce;
        var reply = $"r={_nonce},s={Convert.ToBase64String(_credential.Salt.AsSpan())},i={_credential.Iterations}";
        _signed = $"{text[_binding.Length..]},{reply}";
        return new SaslStep.Continue(Encoding.UTF8.GetBytes(reply));
    }

    /// <summary>Handles the last token, <c>c=binding,r=nonce,p=proof</c>.</summary>
    private SaslStep Final(ReadOnlySpan<byte> token, ScramCredential credential)
    {
        var message = ScramMessage.Parse(token);
        var text = Encoding.UTF8.GetString(token);
        // librdkafka before 2.6.1 puts its own nonce before the server's nonce, which already contains it. The end of the text proves that
        // the message is new.
        if (message[0, 'c'] != Convert.ToBase64String(Encoding.UTF8.GetBytes(_binding))
            || message[1, 'r']?.EndsWith(_nonce, StringComparison.Ordinal) != true
            || text.LastIndexOf(",p=", StringComparison.Ordinal) is not (> 0 and var end)
            || ScramMessage.Bytes(text[(end + 3)..]) is not { } proof || proof.Length != ScramHash.LengthOf(mechanism))
            return new SaslStep.Refused("the final SCRAM message does not match this authentication exchange");
        var signed = $"{_signed},{text[..end]}";
        // The proof is the client key, xor a signature made with the key's hash. The broker stores only that hash.
        ScramHash.Xor(proof, ScramHash.Hmac(mechanism, credential.StoredKey.AsSpan(), signed));
        if (!CryptographicOperations.FixedTimeEquals(ScramHash.Hash(mechanism, proof), credential.StoredKey.AsSpan()))
            return new SaslStep.Refused($"unknown user '{_user}' or incorrect password");
        var signature = Convert.ToBase64String(ScramHash.Hmac(mechanism, credential.ServerKey.AsSpan(), signed));
        return new SaslStep.Accepted(_user, Encoding.UTF8.GetBytes($"v={signature}"));
    }
}
