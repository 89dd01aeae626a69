using System.Collections.Concurrent;
using ActorBroker.Core.Security;
using ActorBroker.Diagnostics;

namespace ActorBroker.Security;

/// <summary>Limits the lines of the audit log about refused operations. A refusal needs no right, so any client could fill the log with
/// them. Each user has its own limit, so that one user can't hide the attempts of another. Thread-safe.</summary>
internal sealed class DenialLogLimiter(TimeProvider time)
{
    private const int LinesInTenSeconds = 100;

    /// <summary>The limits are reset above this number of users, because an identity provider may have any number of them.</summary>
    private const int MaxUsers = 10_000;

    private readonly ConcurrentDictionary<KafkaPrincipal, RepeatedEvent> _byUser = new();

    /// <param name="omitted">The user's refusals without a line since the last line.</param>
    /// <returns>True if this refusal gets a line.</returns>
    public bool Admits(KafkaPrincipal principal, out int omitted)
    {
        if (_byUser.Count > MaxUsers) _byUser.Clear();
        var isAdmitted = _byUser.GetOrAdd(principal, _ => new(time, lines: LinesInTenSeconds)).Occurred(out var count);
        omitted = count - 1;
        return isAdmitted;
    }
}
