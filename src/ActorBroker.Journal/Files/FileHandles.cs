using System.Runtime.InteropServices;

namespace ActorBroker.Journal.Files;

/// <summary>Divides the process's file handles (<c>ulimit -n</c>) between connections, logs and .NET.</summary>
/// <remarks>
/// .NET aborts the process when it gets no handle for itself, for example to load an assembly. So the highest handles are
/// reserved for .NET, the next ones for logs, and connections get the rest. The handles are not counted: Unix gives a new handle
/// the lowest free number, so if connections close all handles above a number, they never use up the reserved ones. At its start
/// .NET raises the soft limit to the hard one.
/// </remarks>
internal sealed class FileHandles(int limit)
{
    private const int MinReserved = 64;
    private const int MaxReserved = 1024;

    public static readonly FileHandles OfProcess = new(UnixCalls.MaxOpenFiles());

    private readonly int _reserved = Math.Clamp(limit / 8, MinReserved, MaxReserved);

    public int Limit => limit;

    /// <summary>At most this many idle log files stay open.</summary>
    public int IdleLogFiles => limit / 8;

    /// <summary>Returns whether a fetch may keep the file open until its records are sent.</summary>
    public bool AllowsFetch(SafeHandle file) => file.DangerousGetHandle() < limit - _reserved;

    /// <summary>Returns whether a client may keep its connection.</summary>
    public bool AllowsConnection(SafeHandle socket) => socket.DangerousGetHandle() < limit - _reserved - IdleLogFiles;
}
