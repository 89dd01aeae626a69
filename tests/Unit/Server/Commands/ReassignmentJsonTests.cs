using System.Text.Json;
using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Unit.Server.Commands;

public class ReassignmentJsonTests
{
    [Theory]
    [InlineData("null", "missing")]
    [InlineData("""{"version":2,"partitions":[]}""", "Unsupported version 2")]
    [InlineData("""{"partitions":[null]}""", "null")]
    [InlineData("""{"partitions":[{"topic":"t","partition":0}]}""", "replicas")]
    [InlineData("""{"partitions":[{"topic":"t","partition":0,"replicas":[1],"log_dirs":["d"]}]}""", "log_dirs for 't-0'")]
    [InlineData("""{"partitions":[{"topic":"t","partition":0,"replicas":[1,2],"log_dirs":["/d"]}]}""", "log_dirs for 't-0'")]
    [InlineData("""{"partitions":[{"topic":"t","partition":0,"replicas":[1]},{"topic":"t","partition":0,"replicas":[2]}]}""", "twice")]
    public void A_wrong_file_is_refused_with_the_reason(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<JsonException>(() => ReassignmentJson.Parse(text)).Message, StringComparison.Ordinal);
}
