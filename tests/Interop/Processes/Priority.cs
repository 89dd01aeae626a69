namespace ActorBroker.Tests.Interop.Processes;

/// <summary>Lets a process that a test is waiting for run ahead of the test's load. Beside dozens of busy threads, a broker would take ten
/// times as long to start. Only root can raise a priority, so other users just wait longer.</summary>
internal static class Priority
{
    /// <summary>A prefix that replaces itself with the command.</summary>
    public static string[] Raised { get; } = OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess ? ["nice", "-n", "-12"] : [];

    /// <summary>Gives all threads of a process the normal priority again.</summary>
    public static async Task ResetAsync(int processId)
    {
        if (Raised.Length == 0) return;
        // A new thread inherits the priority of the one that starts it.
        for (HashSet<string> reset = []; ThreadsOf(processId).Where(reset.Add).ToList() is [_, ..] threads;)
        {
            await using var renice = ChildProcess.Start(Raised[0], [.. Raised[1..], "renice", "0", "-p", .. threads]);
            await renice.ExitAsync(); // It reports a failure for each thread that has ended meanwhile, and changes the others.
        }
    }

    private static IEnumerable<string> ThreadsOf(int processId) =>
        new DirectoryInfo($"/proc/{processId}/task").EnumerateDirectories().Select(thread => thread.Name);
}
