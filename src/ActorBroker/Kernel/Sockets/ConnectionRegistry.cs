using System.Collections.Concurrent;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Sockets;

/// <summary>The open network connections of all protocols, for operators. The listeners' limits bound its size. Thread-safe.</summary>
internal sealed class ConnectionRegistry
{
    private readonly ConcurrentDictionary<ConnectionStatus, Action<string>> _open = new();

    /// <summary>The owner of the connection must call <see cref="Remove"/> when it ends.</summary>
    /// <param name="close">Closes the connection for the given reason. Any thread may call it, even after the connection's end.</param>
    public void Add(ConnectionStatus connection, Action<string> close) => _open[connection] = close;

    public void Remove(ConnectionStatus connection) => _open.TryRemove(connection, out _);

    public IEnumerable<ConnectionStatus> Of(ClientProtocol protocol) =>
        _open.Select(each => each.Key).Where(connection => protocol is ClientProtocol.Any || connection.Protocol == protocol);

    /// <returns>False if there is no such connection.</returns>
    public bool Close(ClientProtocol protocol, string name, string reason)
    {
        if (Of(protocol).FirstOrDefault(each => each.Name == name) is not { } found || !_open.TryGetValue(found, out var close))
            return false;
        close(reason);
        return true;
    }
}
