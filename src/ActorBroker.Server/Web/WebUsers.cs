using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Server.Web;

/// <summary>The login of an HTTP request whose permissions are limited by ACLs.</summary>
/// <param name="Address">The address from which the requests come, without the port.</param>
internal sealed record WebUser(string Name, string Password, string Address)
{
    public override string ToString() => $"{Name} at {Address}"; // The text omits the password.
}

/// <summary>
/// Gives each user a service scope that contains a client acting as that user and the services that depend on it. The broker therefore
/// enforces the same ACLs as for Kafka clients. Users with full permissions share a scope.
/// </summary>
internal sealed class WebUsers : IAsyncDisposable
{
    private const int MaxUsers = 100;

    /// <summary>The most concurrent requests of one user, open dashboards included, so that one user can't keep out others.</summary>
    private const int MaxRequests = 50;

    /// <summary>An idle scope lives longer than its services need: members leave their groups after a minute, and the history ends after
    /// five.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(10);

    private readonly IServiceScopeFactory _scopes;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Session _shared;
    private readonly Dictionary<WebUser, Session> _sessions = []; // Its lock guards the dictionary and the fields of each session.

    public WebUsers(IServiceScopeFactory scopes, TimeProvider time)
    {
        _scopes = scopes;
        _time = time;
        _shared = new(scopes.CreateAsyncScope());
        _timer = time.CreateTimer(_ => RemoveIdle(), null, IdleTimeout / 10, IdleTimeout / 10);
    }

    /// <summary>Serves the request by the services of the user that <see cref="WebLogin"/> has authenticated.</summary>
    public async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        var session = Enter(context.Features.Get<WebUser>());
        if (session is null)
        {
            await Problems.Of(
                StatusCodes.Status503ServiceUnavailable,
                $"The limit of {MaxUsers} concurrent users or {MaxRequests} concurrent requests per user has been reached.")
                    .ExecuteAsync(context);
            return;
        }
        context.RequestServices = session.Scope.ServiceProvider;
        try
        {
            await next(context);
        }
        finally
        {
            lock (_sessions)
            {
                session.Requests = session.Requests - 1;
                session.UsedAt = _time.GetTimestamp();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        List<Session> all;
        lock (_sessions) all = [_shared, .. _sessions.Values];
        await Task.WhenAll(all.Select(session => session.Scope.DisposeAsync().AsTask()));
    }

    /// <returns>Null if there are too many users, or too many requests of this user.</returns>
    private Session? Enter(WebUser? user)
    {
        lock (_sessions)
        {
            if (user is not null && _sessions.Where(s => s.Key.Name == user.Name).Sum(s => s.Value.Requests) >= MaxRequests) return null;
            var session = user is null ? _shared : _sessions.GetValueOrDefault(user);
            if (session is null)
            {
                if (_sessions.Count >= MaxUsers && !RemoveOldest()) return null;
                session = new(_scopes.CreateAsyncScope());
                session.Scope.ServiceProvider.GetRequiredService<Identity>().User = user;
                _sessions.Add(user!, session);
            }
            session.Requests++;
            return session;
        }
    }

    private void RemoveIdle()
    {
        lock (_sessions)
            foreach (var (user, _) in _sessions.Where(
                s => s.Value.Requests == 0 && _time.GetElapsedTime(s.Value.UsedAt) > IdleTimeout).ToList())
                Remove(user);
    }

    /// <summary>Removes the oldest idle session. Otherwise one user with many addresses could keep out all others.</summary>
    /// <returns>False if all sessions have requests in progress.</returns>
    private bool RemoveOldest()
    {
        var idle = _sessions.Where(s => s.Value.Requests == 0).ToList();
        if (idle.Count == 0) return false;
        Remove(idle.MinBy(s => s.Value.UsedAt).Key);
        return true;
    }

    private void Remove(WebUser user)
    {
        if (_sessions.Remove(user, out var session)) _ = session.Scope.DisposeAsync().AsTask();
    }

    /// <summary>The user of a scope.</summary>
    public sealed class Identity
    {
        /// <summary>The user, or null if the scope has all permissions.</summary>
        public WebUser? User { get; set; }
    }

    private sealed class Session(AsyncServiceScope scope)
    {
        public AsyncServiceScope Scope { get; } = scope;

        public int Requests { get; set; }

        public long UsedAt { get; set; }
    }
}
