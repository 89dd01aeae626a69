using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Core.Quotas;

/// <summary>The memory accounts of one connection, of any protocol. Until <see cref="TryAssign"/>, they are all one account of the
/// client's address in the pool <see cref="MemoryUse.Authentication"/>. Thread-safe.</summary>
internal sealed class ClientMemory : IDisposable
{
    private readonly Lock _gate = new();
    private readonly MemoryBudget _budget;
    private readonly int _connectionBytes;
    private readonly MemoryUse _requests;
    private volatile Accounts _accounts;
    private bool _isDisposed;

    /// <param name="host">The client's address, as <c>/127.0.0.1</c>.</param>
    /// <param name="connectionBytes">The memory of the connection while it is idle.</param>
    /// <param name="requests">The pool of <see cref="Requests"/>.</param>
    public ClientMemory(MemoryBudget budget, string host, int connectionBytes, MemoryUse requests = MemoryUse.Requests)
    {
        _budget = budget;
        _connectionBytes = connectionBytes;
        _requests = requests;
        var account = budget.Open(MemoryUse.Authentication, NetworkOf(host));
        _accounts = new(User: null, account, account, account);
    }

    public MemoryAccount Connection => _accounts.Connection;

    public MemoryAccount Requests => _accounts.Requests;

    public MemoryAccount Responses => _accounts.Responses;

    /// <summary>Reserves the memory of a new connection.</summary>
    /// <returns>False if the connection must be closed, because its address has too many unauthenticated connections.</returns>
    public bool TryStart() => Connection.TryReserve(_connectionBytes);

    /// <summary>Moves the connection to a user's share, unless it is already there. The previous accounts are disposed, so no holder may
    /// be waiting for them.</summary>
    /// <param name="user">The user's name, or the address of an anonymous client.</param>
    /// <returns>False if the connection must be closed, because the user's share is full.</returns>
    public bool TryAssign(string user)
    {
        if (_accounts.User == user) return true;
        lock (_gate)
        {
            if (_isDisposed) return false;
            var connection = _budget.Open(MemoryUse.Connections, user);
            if (!connection.TryReserve(_connectionBytes))
            {
                connection.Dispose();
                return false;
            }

            _accounts.Close();
            _accounts = new(user, connection, _budget.Open(_requests, user), _budget.Open(MemoryUse.Responses, user));
            return true;
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _accounts.Close();
        }
    }

    /// <summary>An IPv6 client can use any address of its /64 network, so these addresses have one share.</summary>
    private static string NetworkOf(string host)
    {
        if (!IPAddress.TryParse(host.AsSpan().TrimStart('/'), out var address) || address.AddressFamily != AddressFamily.InterNetworkV6)
            return host;
        var bytes = address.GetAddressBytes();
        bytes.AsSpan(8).Clear();
        return $"/{new IPAddress(bytes)}/64";
    }

    private sealed record Accounts(string? User, MemoryAccount Connection, MemoryAccount Requests, MemoryAccount Responses)
    {
        public void Close()
        {
            Connection.Dispose();
            Requests.Dispose();
            Responses.Dispose();
        }
    }
}
