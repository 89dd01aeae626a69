using System.Diagnostics.CodeAnalysis;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>The client on whose behalf a broker sends a command.</summary>
/// <param name="User">The user, or the host of an anonymous client.</param>
/// <param name="Connection">Distinguishes the connections of that user.</param>
internal sealed record CommandSource(string User, string Connection)
{
    /// <summary>The source of commands that no single client has caused.</summary>
    public static readonly CommandSource None = new("", "");
}

/// <summary>A queue that serves users round-robin, and each user's connections round-robin too. The items of one connection keep their
/// order. Not thread-safe.</summary>
/// <remarks>A connection grows only while it and its user together hold fewer items than there are free slots. So one connection gets at
/// most a third of the capacity, and one user at most half. Invariant: every user and connection in the queue has an item.</remarks>
internal sealed class FairQueue<T>(int capacity)
{
    private readonly Dictionary<string, User> _users = new(StringComparer.Ordinal);

    /// <summary>The users in the order of their next turn.</summary>
    private readonly Queue<User> _turns = new();

    public int Count { get; private set; }

    /// <summary>Adds an item. If the connection has used its share, its oldest item is dropped, which may be this one.</summary>
    public void Add(CommandSource source, T item)
    {
        var user = _users.GetValueOrDefault(source.User) ?? new User(source.User);
        var items = user.Connections.GetValueOrDefault(source.Connection) ?? new Queue<T>();
        var isFull = items.Count + user.Count >= capacity - Count;
        items.Enqueue(item);
        if (isFull)
        {
            items.Dequeue();
            return;
        }

        if (_users.TryAdd(user.Name, user)) _turns.Enqueue(user);
        if (user.Connections.TryAdd(source.Connection, items)) user.Turns.Enqueue(source.Connection);
        user.Count++;
        Count++;
        Invariant.Holds(Count <= capacity);
    }

    public bool TryPeek([MaybeNullWhen(false)] out T item)
    {
        item = default;
        return _turns.TryPeek(out var user) && user.Connections[user.Turns.Peek()].TryPeek(out item);
    }

    /// <summary>Removes the next item, and ends the turn of its connection and its user.</summary>
    /// <exception cref="InvalidOperationException">The queue is empty.</exception>
    public T Dequeue()
    {
        var user = _turns.Dequeue();
        var connection = user.Turns.Dequeue();
        var items = user.Connections[connection];
        var item = items.Dequeue();
        user.Count--;
        Count--;
        if (items.Count > 0) user.Turns.Enqueue(connection);
        else user.Connections.Remove(connection);
        if (user.Count > 0) _turns.Enqueue(user);
        else _users.Remove(user.Name);
        Invariant.Holds(_turns.Count == _users.Count && user.Turns.Count == user.Connections.Count);
        return item;
    }

    private sealed class User(string name)
    {
        public string Name => name;

        public Dictionary<string, Queue<T>> Connections { get; } = new(StringComparer.Ordinal);

        /// <summary>The connections in the order of their next turn.</summary>
        public Queue<string> Turns { get; } = new();

        /// <summary>The number of items of all connections.</summary>
        public int Count { get; set; }
    }
}
