using System.Buffers.Text;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Tests.Support;

/// <summary>Issues tokens for OAUTHBEARER. Its public key is in a temporary file.</summary>
internal sealed class IdentityProvider : IDisposable
{
    public const string Id = "program", Secret = "secret";

    private static readonly JsonSerializerOptions WithoutNulls = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    private readonly string _folder = Directory.CreateTempSubdirectory("jwks").FullName;
    private readonly RSA _key = RSA.Create(2048);
    private readonly HttpListener _http = new();
    private int _requests;

    public IdentityProvider()
    {
        var key = _key.ExportParameters(false);
        File.WriteAllText(KeyFile, JsonSerializer.Serialize(new
        {
            keys = new[] { new
            {
                kty = "RSA",
                kid = "k1",
                use = "sig",
                n = Base64Url.EncodeToString(key.Modulus),
                e = Base64Url.EncodeToString(key.Exponent),
            } },
        }));
        Endpoint = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{Ports.Free()}/");
        _http.Prefixes.Add(Endpoint);
        _http.Start();
        _ = ServeAsync();
    }

    /// <summary>Gives a token of 100 seconds to the program with <see cref="Id"/> and <see cref="Secret"/>.</summary>
    public string Endpoint { get; }

    /// <summary>The lifetime in seconds that an answer of the endpoint names: a number or text.</summary>
    public object ExpiresIn { get; set; } = 100;

    /// <summary>Those that the endpoint has answered.</summary>
    public int Requests => Volatile.Read(ref _requests);

    public string KeyFile => Path.Combine(_folder, "keys.json");

    /// <summary>The configs of a broker that accepts these tokens.</summary>
    public Dictionary<string, string?> BrokerConfigs => new()
    {
        ["listeners"] = "SASL_PLAINTEXT://127.0.0.1:0",
        ["sasl.enabled.mechanisms"] = "OAUTHBEARER",
        ["sasl.oauthbearer.jwks.endpoint.url"] = new Uri(KeyFile).AbsoluteUri,
        ["sasl.oauthbearer.expected.audience"] = "broker",
        ["sasl.oauthbearer.clock.skew.seconds"] = "1",
    };

    /// <param name="key">Null: the provider's own key.</param>
    /// <param name="audience">Null: the token has none.</param>
    public string Token(string? audience = "broker", long seconds = 60, RSA? key = null)
    {
        var signed = $"{Part(new { alg = "RS256", kid = "k1" })}.{Part(new
        {
            sub = "alice",
            aud = audience,
            iat = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeSeconds(),
            exp = Math.Min(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + seconds, DateTimeOffset.MaxValue.ToUnixTimeSeconds()),
        })}";
        var signature = (key ?? _key).SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{signed}.{Base64Url.EncodeToString(signature)}";

        static string Part(object value) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(value, WithoutNulls));
    }

    public void Dispose()
    {
        _http.Close();
        _key.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task ServeAsync()
    {
        while (_http.IsListening)
        {
            try
            {
                var context = await _http.GetContextAsync();
                Interlocked.Increment(ref _requests);
                var isKnown =
                    context.Request.Headers["Authorization"] == $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Id}:{Secret}"))}";
                context.Response.StatusCode = isKnown ? 200 : 401;
                context.Response.Close(
                    JsonSerializer.SerializeToUtf8Bytes<object>(
                        isKnown ? new { access_token = Token(seconds: 100), expires_in = ExpiresIn } : new { error = "invalid_client" }),
                    willBlock: false);
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return; // Disposed.
            }
        }
    }
}
