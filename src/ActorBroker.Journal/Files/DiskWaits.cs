namespace ActorBroker.Journal.Files;

/// <summary>Restricts connection threads to reading log data that is already in the page cache.</summary>
/// <remarks>The rule belongs to the thread, not to a call, so one search serves all readers, and no step of it can forget the rule.
/// Opening a file always counts as a wait, because the system can't say beforehand whether it is one.</remarks>
internal static class DiskWaits
{
    [ThreadStatic]
    private static bool t_areRefused;

    public static bool AreRefused => t_areRefused;

    /// <summary>Until the scope is disposed, a read that needs the disk throws <see cref="WouldWaitException"/>. The scope must end on
    /// the same thread.</summary>
    public static Scope Refuse(bool refuses = true)
    {
        var scope = new Scope(t_areRefused);
        t_areRefused = refuses;
        return scope;
    }

    /// <summary>A reader calls this method before it waits for the disk.</summary>
    public static void ThrowIfRefused()
    {
        if (t_areRefused) throw new WouldWaitException();
    }

    public readonly ref struct Scope(bool wereRefused)
    {
        public void Dispose() => t_areRefused = wereRefused;
    }
}

/// <summary>A read needs the disk, and its thread must not wait. It is no <see cref="IOException"/>, because nothing has failed.</summary>
internal sealed class WouldWaitException() : Exception("The data is not in the page cache, and this thread must not block on disk I/O.");
