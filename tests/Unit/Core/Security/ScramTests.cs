using System.Text;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Tests.Unit.Core.Security;

public sealed class ScramTests
{
    private static readonly DecoyCredentials Decoys = new([1, 2, 3], []);

    /// <summary>The example of RFC 7677, section 3.</summary>
    [Fact]
    public void The_example_of_the_standard_gives_the_same_messages()
    {
        const string clientNonce = "rOprNGfwEbeRWgbNEkqO";
        var salt = Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ==");
        var client = new ScramClient(ScramMechanism.Sha256, "user", "pencil", clientNonce);
        var server = new ScramServer(
            ScramMechanism.Sha256, _ => ScramCredential.Of(ScramMechanism.Sha256, "pencil", salt), "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0");

        var first = client.Next([])!;
        Assert.Equal($"n,,n=user,r={clientNonce}", Encoding.UTF8.GetString(first));
        var challenge = ((SaslStep.Continue)server.Next(first)).Reply;
        Assert.Equal(
            $"r={clientNonce}%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", Encoding.UTF8.GetString(challenge));
        var proof = client.Next(challenge)!;
        Assert.EndsWith(",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", Encoding.UTF8.GetString(proof), StringComparison.Ordinal);
        var accepted = (SaslStep.Accepted)server.Next(proof);
        Assert.Equal("user", accepted.User);
        Assert.Equal("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", Encoding.UTF8.GetString(accepted.Reply));
        Assert.Null(client.Next(accepted.Reply));
    }

    [Theory]
    [InlineData(ScramMechanism.Sha256, "alice", "secret")]
    [InlineData(ScramMechanism.Sha512, "a=b,c", "käse, =p=日本")]
    internal void Only_the_right_password_is_accepted(ScramMechanism mechanism, string user, string password)
    {
        Assert.Equal(user, Assert.IsType<SaslStep.Accepted>(LogIn(mechanism, user, password, password)).User);
        Assert.IsType<SaslStep.Refused>(LogIn(mechanism, user, password, password + "x"));
    }

    [Fact]
    public void An_old_librdkafka_may_repeat_its_nonce()
    {
        var server = Server("alice", "secret");
        var salted = ScramHash.SaltedPassword(ScramMechanism.Sha256, "secret", [1, 2, 3], 4096);
        Assert.IsType<SaslStep.Continue>(server.Next("n,,n=alice,r=n1"u8));
        const string last = "c=biws,r=n1n1n2";
        var proof = ScramHash.ClientKey(ScramMechanism.Sha256, salted);
        ScramHash.Xor(proof, ScramHash.Hmac(
            ScramMechanism.Sha256, ScramHash.Hash(ScramMechanism.Sha256, proof), $"n=alice,r=n1,r=n1n2,s=AQID,i=4096,{last}"));
        Assert.IsType<SaslStep.Accepted>(server.Next(Encoding.UTF8.GetBytes($"{last},p={Convert.ToBase64String(proof)}")));
    }

    [Fact]
    public void A_client_notices_a_server_that_does_not_know_the_password()
    {
        var client = new ScramClient(ScramMechanism.Sha256, "alice", "secret", "n1");
        client.Next([]);
        client.Next("r=n1n2,s=AAAA,i=4096"u8);
        Assert.Throws<SaslException>(() => client.Next("v=AAAA"u8));
    }

    [Fact]
    public void An_unknown_user_gets_the_same_challenge_each_time()
    {
        static string ChallengeOf(string user) => Encoding.UTF8.GetString(((SaslStep.Continue)new ScramServer(
            ScramMechanism.Sha256, name => Decoys.Of(name, ScramMechanism.Sha256), "n2")
                .Next(Encoding.UTF8.GetBytes($"n,,n={user},r=n1"))).Reply);

        Assert.Equal(ChallengeOf("nobody"), ChallengeOf("nobody"));
        Assert.NotEqual(ChallengeOf("nobody"), ChallengeOf("somebody"));
        Assert.EndsWith(",i=4096", ChallengeOf("nobody"), StringComparison.Ordinal);
    }

    [Fact]
    public void Unknown_users_have_as_many_iterations_and_the_same_kinds_of_salt_as_real_ones()
    {
        static ScramCredential Real(string salt, int iterations) =>
            ScramCredential.OfSalted(ScramMechanism.Sha256, [1], Encoding.UTF8.GetBytes(salt), iterations);

        var real = Enumerable.Range(0, 9).Select(_ => Real("1n8zk3", 8192)).Append(Real("KÄSE", 4096)).ToList();
        var users = Enumerable.Range(0, 1000).Select(i => $"nobody-{i}").ToList();
        var decoys = users.ConvertAll(user => new DecoyCredentials([1, 2, 3], real).Of(user, ScramMechanism.Sha256));
        Assert.InRange(decoys.Count(decoy => decoy.Iterations == 4096), 50, 150);
        Assert.All(decoys, decoy => Assert.Equal(
            decoy.Iterations == 8192 ? (6, true) : (5, false),
            (decoy.Salt.Length, decoy.Salt.All(each => char.IsAsciiLetterOrDigit((char)each)))));

        // Adding or removing a user changes few decoys. Otherwise an attacker could recognize decoys by their changes.
        var later = new DecoyCredentials([1, 2, 3], real.Skip(1));
        Assert.InRange(users.Where((user, i) => later.Of(user, ScramMechanism.Sha256).Iterations != decoys[i].Iterations).Count(), 0, 50);
    }

    [Theory]
    [InlineData("")]
    [InlineData("p=tls-unique,,n=a,r=b")]
    [InlineData("n,a=root,n=alice,r=b")]
    [InlineData("n,,r=b,n=alice")]
    [InlineData("n,,n=,r=b")]
    [InlineData("n")]
    public void A_malformed_first_message_is_refused(string message) =>
        Assert.IsType<SaslStep.Refused>(Server("alice", "secret").Next(Encoding.UTF8.GetBytes(message)));

    [Theory]
    [InlineData("")]
    [InlineData("c=biws,r=n1n2")]
    [InlineData("c=biws,r=n1n2,p=")]
    [InlineData("c=biws,r=n1n2,p=AAAA")]
    [InlineData("c=biws,r=n1,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")]
    [InlineData("c=xxxx,r=n1n2,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")]
    public void A_malformed_proof_is_refused(string message)
    {
        var server = Server("alice", "secret");
        Assert.IsType<SaslStep.Continue>(server.Next("n,,n=alice,r=n1"u8));
        Assert.IsType<SaslStep.Refused>(server.Next(Encoding.UTF8.GetBytes(message)));
    }

    [Theory]
    [InlineData("\0alice\0secret", true)]
    [InlineData("alice\0alice\0secret", true)]
    [InlineData("bob\0alice\0secret", false)]
    [InlineData("\0alice\0wrong", false)]
    [InlineData("\0alice\0", false)]
    [InlineData("\0bob\0secret", false)]
    [InlineData("\0\0", false)]
    [InlineData("alice", false)]
    public void Plain_accepts_only_the_user_with_the_password(string token, bool isAccepted)
    {
        var server = new PlainServer((user, password) => (user, password) == ("alice", "secret"));
        Assert.Equal(isAccepted, server.Next(Encoding.UTF8.GetBytes(token)) is SaslStep.Accepted("alice", _, null));
    }

    private static ScramServer Server(string user, string password, ScramMechanism mechanism = ScramMechanism.Sha256)
    {
        var credential = ScramCredential.Of(mechanism, password, [1, 2, 3]);
        return new(mechanism, name => name == user ? credential : Decoys.Of(name, mechanism), "n2");
    }

    private static SaslStep LogIn(ScramMechanism mechanism, string user, string password, string given)
    {
        var server = Server(user, password, mechanism);
        var client = new ScramClient(mechanism, user, given, "n1");
        var challenge = Assert.IsType<SaslStep.Continue>(server.Next(client.Next([])!));
        return server.Next(client.Next(challenge.Reply)!);
    }

    [Fact]
    public void A_very_long_name_has_a_salt_of_its_own()
    {
        var secret = new byte[32];
        var name = new string('u', 40_000);
        Assert.NotEqual(
            DecoyCredentials.SaltOf(secret, name + "1", ScramMechanism.Sha256),
            DecoyCredentials.SaltOf(secret, name + "2", ScramMechanism.Sha256));
    }
}
