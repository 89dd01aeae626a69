namespace ActorBroker.Tests.Broker.Sinks;

public sealed class SinkPermissionsTests : SinkTest
{
    public SinkPermissionsTests()
    {
        Configs["authorizer.class.name"] = "acls";
        Configs["allow.everyone.if.no.acl.found"] = "true";
    }

    [Theory]
    [InlineData("--operation read --topic t")]
    [InlineData("--operation alterconfigs --topic t")]
    [InlineData("--operation read --group sink-s")]
    [InlineData("--operation write --topic dead")]
    public async Task A_sink_gives_its_creator_no_further_permission(string denied)
    {
        await Client.CreateAsync("dead", 1, ("errors.deadletterqueue.group.enable", "true"));
        await RunAsync("acls add --allow-principal User:ANONYMOUS --operation all --topic * --group * --cluster");
        await RunAsync($"acls add --deny-principal User:ANONYMOUS {denied}");
        var create = $"sinks create s --topic t --url {Server.Origin} --dead-letters dead";
        Assert.Contains("permission on this", (await RunAsync(create, succeeds: false)).Error, StringComparison.Ordinal);
        Assert.Single((await RunAsync("sinks list")).Lines);
        await RunAsync($"acls remove --deny-principal User:ANONYMOUS {denied} --force");
        await RunAsync(create);
    }
}
