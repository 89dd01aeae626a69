using ActorBroker.Security;
using Akka.Actor;
using Akka.Event;
using static ActorBroker.Protocol.Kafka.ListConnectionsResponse;

namespace ActorBroker.Amqp.Connections;

/// <summary>Lists and closes the connections of a listener, by asking their actors. Thread-safe.</summary>
internal sealed class OpenConnections(AmqpServer server, int port, bool isEncrypted)
{
    /// <summary>A connection that ends while it is asked never responds.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>The listener responds with an array of the connections' actors.</summary>
    public sealed record ListActors : IDeadLetterSuppression;

    /// <summary>A connection responds with its <see cref="State"/>.</summary>
    public sealed record Describe : IDeadLetterSuppression;

    /// <param name="User">Null unless the connection has finished its handshake and is still open.</param>
    public sealed record State(ClientConnection Client, User? User, Handshake Agreed, int Channels, bool IsBlocked, TimeSpan Age)
        : IDeadLetterSuppression;

    public async Task<Connection[]> ListAsync() => [.. (await ReadAsync().ConfigureAwait(false)).Select(each => each.Connection)];

    /// <returns>False if there is no such connection.</returns>
    public async Task<bool> CloseAsync(string name, string reason)
    {
        var actor = (await ReadAsync().ConfigureAwait(false)).Find(each => each.Connection.Name == name).Actor;
        actor?.Tell(new ConnectionActor.Force(reason), ActorRefs.NoSender);
        return actor is not null;
    }

    private static async Task<T?> TryAskAsync<T>(IActorRef actor, object request)
        where T : class
    {
        try
        {
            return await actor.Ask<T>(request, Timeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null; // The actor has stopped.
        }
    }

    private async Task<List<(IActorRef Actor, Connection Connection)>> ReadAsync()
    {
        if (server.Listener is not { } listener) return [];
        var actors = await TryAskAsync<IActorRef[]>(listener, new ListActors()).ConfigureAwait(false) ?? [];
        var states = await Task.WhenAll(actors.Select(actor => TryAskAsync<State>(actor, new Describe()))).ConfigureAwait(false);
        return [.. actors.Zip(states).Where(each => each.Second?.User is not null).Select(each => (each.First, Of(each.Second!)))];
    }

    private Connection Of(State state)
    {
        var local = state.Client.LocalAddress.Contains(':') ? $"[{state.Client.LocalAddress}]" : state.Client.LocalAddress;
        var agreed = state.Agreed;
        // The client chooses its name, which may fill a frame.
        var clientName = agreed.ClientId[..Math.Min(agreed.ClientId.Length, byte.MaxValue)];
        return new(
            $"{state.Client.Address} -> {local}:{port}", state.User!.Name, agreed.Host, clientName, agreed.Mechanism, isEncrypted,
            state.IsBlocked, state.Channels, (int)agreed.Heartbeat.TotalSeconds, agreed.FrameMax, (long)state.Age.TotalMilliseconds);
    }
}
