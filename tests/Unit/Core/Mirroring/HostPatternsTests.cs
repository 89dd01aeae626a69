using ActorBroker.Core.Configs;

namespace ActorBroker.Tests.Unit.Core.Mirroring;

public class HostPatternsTests
{
    [Theory]
    [InlineData("kafka", "KAFKA", 1, true)]
    [InlineData("kafka:9092", "kafka", 9092, true)]
    [InlineData("kafka:9092", "kafka", 22, false)]
    [InlineData("kafka", "kafka.evil.com", 9092, false)]
    [InlineData("*.example.com", "a.b.example.com", 1, true)]
    [InlineData("*.example.com", "badexample.com", 1, false)]
    [InlineData("*:9092", "anything", 9092, true)]
    [InlineData("[::1]:9092", "::1", 9092, true)]
    public void A_pattern_allows_only_its_hosts_and_its_port(string pattern, string host, int port, bool isAllowed) =>
        Assert.Equal(isAllowed, HostPatterns.Allow([pattern], host, port));

    [Theory]
    [InlineData("*example.com")]
    [InlineData("10.0.0.0/8")]
    [InlineData("kafka:port")]
    [InlineData("PLAINTEXT://kafka:9092")]
    public void Other_syntaxes_are_invalid(string pattern) => Assert.False(HostPatterns.IsValid(pattern));
}
