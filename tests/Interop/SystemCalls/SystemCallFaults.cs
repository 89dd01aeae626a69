using System.Runtime.InteropServices;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>The system calls that can fail. <c>faults.c</c> uses the same names.</summary>
public enum FaultyCall
{
    Write,
    Flush,

    /// <summary>A <c>sync_file_range</c> that waits for the disk.</summary>
    WriteBack,
    Read,

    /// <summary>The pattern applies to the new name.</summary>
    Rename,
    Open,
    FlushDirectory,
}

/// <summary>How the calls fail. <c>faults.c</c> uses the same names.</summary>
public enum FaultMode
{
    Always,

    /// <summary>Only the first call fails, so a retry would succeed. Linux reports a failed write-back in this way.</summary>
    Once,

    /// <summary>Each call transfers only half of its bytes, and reports no error.</summary>
    Short,

    /// <summary>A write stores half of its bytes, and the call for the rest fails.</summary>
    Torn,
}

/// <summary>Linux's <c>errno</c> values.</summary>
public enum Errno
{
    None = 0,
    EINTR = 4,
    EIO = 5,
    ENOSPC = 28,
    EROFS = 30,
}

/// <param name="Paths">A shell pattern for the full path. <c>*</c> also matches slashes.</param>
internal sealed record CallFault(FaultyCall Call, Errno Error, FaultMode Mode, string Paths)
{
    /// <summary>The system's description of the error.</summary>
    public string Text => Marshal.GetPInvokeErrorMessage((int)Error);
}

/// <summary>Injects faults, one at a time, into the system calls of the processes that were started with <see cref="Wrapper"/>.</summary>
internal sealed class SystemCallFaults : IDisposable
{
    private readonly TempFolder _folder = new();

    private SystemCallFaults()
    {
    }

    /// <summary>The command that runs a program with the library loaded.</summary>
    public string[] Wrapper => ["env", $"LD_PRELOAD={Library}", $"FAULT_RULE={Rule}", $"FAULT_HITS={Hits}"];

    /// <summary>How many calls the last fault has affected.</summary>
    public int HitCount => File.Exists(Hits) ? File.ReadAllLines(Hits).Length : 0;

    private string Library => _folder["faults.so"];

    private string Rule => _folder["rule"];

    private string Hits => _folder["hits"];

    /// <summary>Compiles the library, or skips the test if there is no compiler.</summary>
    public static async Task<SystemCallFaults> CreateAsync()
    {
        Skip.If(Interpreters.FirstThatRuns(["gcc"], "--version") is null, "gcc is not installed (apt-get install gcc libc6-dev)");
        var faults = new SystemCallFaults();
        var source = Repository.PathOf("tests", "Interop", "SystemCalls", "faults.c");
        await ChildProcess.RunAsync("gcc", ["-Wall", "-Wextra", "-Werror", "-shared", "-fPIC", "-o", faults.Library, source]);
        return faults;
    }

    /// <summary>Replaces the current fault. It affects every call that starts after this method returns.</summary>
    public void Inject(CallFault fault)
    {
        Clear();
        File.Delete(Hits);
        File.WriteAllText(Rule + ".new", $"{fault.Call} {fault.Mode} {(int)fault.Error} {fault.Paths}\n");
        File.Move(Rule + ".new", Rule);
    }

    public void Clear() => File.Delete(Rule);

    public void AssertFired() => Assert.True(HitCount > 0, "No system call has matched the fault.");

    public void Dispose() => _folder.Dispose();
}
