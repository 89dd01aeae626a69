using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Tests.Unit.Protocol.Sasl;

public sealed class JaasConfigTests
{
    [Fact]
    public void The_configuration_of_Kafka_is_read()
    {
        var jaas = JaasConfig.Parse("""
            org.apache.kafka.common.security.plain.PlainLoginModule required
              username="admin" password="a;\"b c=d"
              user_admin='x' user_alice=secret;
            """);
        Assert.Equal(("PlainLoginModule", "admin", "a;\"b c=d"), (jaas.Module, jaas.Username, jaas.Password));
        Assert.Equal([new("admin", "x"), new("alice", "secret")], jaas.Users.OrderBy(user => user.Key));
    }

    [Fact]
    public void Comments_blanks_and_escapes_are_read_as_in_Kafka()
    {
        var jaas = JaasConfig.Parse("""
            PlainLoginModule required /* user_old="x" */ user_a = "1//2\t\101" // user_gone="y"
              "user_b@example.com"='/*';
            """);
        Assert.Equal([new("a", "1//2\tA"), new("b@example.com", "/*")], jaas.Users.OrderBy(user => user.Key));
    }

    [Fact]
    public void Only_the_module_for_plain_has_users() => Assert.Empty(JaasConfig.Parse("ScramLoginModule required user_a=\"x\";").Users);

    [Theory]
    [InlineData("Module required a=\"secret\"; Other required;")]
    [InlineData("")]
    [InlineData("Module required user_a=\"secret\"")]
    [InlineData("Module user_a=\"secret\";")]
    [InlineData("Module required user_a=\"secret;")]
    [InlineData("Module required secret;")]
    public void An_error_does_not_contain_the_password(string text) =>
        Assert.DoesNotContain("secret", Assert.Throws<FormatException>(() => JaasConfig.Parse(text)).Message, StringComparison.Ordinal);
}
