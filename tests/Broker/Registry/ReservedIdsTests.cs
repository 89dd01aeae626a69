namespace ActorBroker.Tests.Broker.Registry;

public sealed class ReservedIdsTests : RegistryTest
{
    [Fact]
    public async Task A_reservation_needs_import_mode_only_rises_and_survives_a_restart()
    {
        await Rest.ExpectErrorAsync(42205, "PUT actorbroker/max-id", """{"maxId":40}""");
        await Rest.OkAsync("PUT mode", """{"mode":"IMPORT"}""");
        await Rest.ExpectErrorAsync(400, "PUT actorbroker/max-id", """{"maxId":-1}""");
        await Rest.ExpectAsync("""{"maxId":40}""", "PUT actorbroker/max-id", """{"maxId":40}""");
        await Rest.ExpectAsync("""{"maxId":40}""", "PUT actorbroker/max-id", """{"maxId":7}""");
        await Rest.OkAsync("PUT mode", """{"mode":"READWRITE"}""");

        await RestartAsync();
        await Rest.ExpectAsync("""{"maxId":40}""", "GET actorbroker/max-id");
        Assert.Equal(41, await Rest.RegisterAsync("orders", RestClient.Record("Order", "id")));
    }
}
