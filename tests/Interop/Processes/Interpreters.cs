namespace ActorBroker.Tests.Interop.Processes;

/// <summary>Finds the programs that run other projects' clients. Null means that the client is not installed.</summary>
internal static class Interpreters
{
    /// <summary>Debian's packages can be imported only by Debian's own Python.</summary>
    public static string? Python(string module) => FirstThatRuns(["/usr/bin/python3", "python3"], "-c", "import " + module);

    public static string? Node(string package) =>
        Directory.Exists(Path.Combine(Repository.Clients, "node", "node_modules", package)) ? FirstThatRuns(["node"], "--version") : null;

    /// <summary>The first of <paramref name="programs"/> that runs with these arguments and ends with 0.</summary>
    public static string? FirstThatRuns(IEnumerable<string> programs, params string[] arguments)
    {
        foreach (var program in programs)
        {
            try
            {
                // On another thread: test threads may block here for this result, and the process needs one for its output.
                Task.Run(() => ChildProcess.RunAsync(program, arguments)).GetAwaiter().GetResult();
                return program;
            }
            catch (Exception cause) when (cause is ProcessFailedException or System.ComponentModel.Win32Exception)
            {
                // The program is not installed or has no such module.
            }
        }

        return null;
    }
}
