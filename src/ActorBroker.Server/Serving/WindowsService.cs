using System.Diagnostics;
using System.Runtime.Versioning;
using System.ServiceProcess;
using ActorBroker.Server.Commands;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Serving;

/// <summary>Runs <c>serve --windows-service</c> under the Service Control Manager. A stop request works like SIGTERM.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsService : ServiceBase
{
    /// <summary>The source of the entries in the Application event log.</summary>
    private const string EventSource = "ActorBroker";

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    private readonly string[] _args;
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>The running command, or null until the service has started.</summary>
    private Task? _command;

    private WindowsService(string[] args)
    {
        _args = args;
        ServiceName = EventSource;
        CanShutdown = true;
    }

    /// <summary>Blocks until the service has stopped.</summary>
    /// <returns>The exit code.</returns>
    public static int Run(string[] args)
    {
        // A service starts in System32, where relative paths such as ./data must not end up.
        Directory.SetCurrentDirectory(AppContext.BaseDirectory);
        using var service = new WindowsService(args);
        Run(service);
        return service._command is null ? Commands.ExitCode.Usage : service.ExitCode;
    }

    public static void AddEventLog(ILoggingBuilder logging) => logging.AddEventLog(settings => settings.SourceName = EventSource);

    protected override void OnStart(string[] args) => _command = Task.Run(RunCommandAsync);

    protected override void OnStop()
    {
        _stopping.Cancel();
        while (!_command!.Wait(ProgressInterval)) RequestAdditionalTime(2 * ProgressInterval);
    }

    /// <summary>Windows grants no additional time when the machine shuts down.</summary>
    protected override void OnShutdown()
    {
        _stopping.Cancel();
        _command!.Wait();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) _stopping.Dispose();
        base.Dispose(disposing);
    }

    private async Task RunCommandAsync()
    {
        using var errors = new StringWriter();
        ExitCode = Commands.ExitCode.Failed;
        try
        {
            ExitCode = await Cli.RunAsync(_args, CommandIo.OfProcess() with { Error = errors }, _stopping.Token);
            if (ExitCode != Commands.ExitCode.Ok) EventLog.WriteEntry($"The broker has stopped. {errors}", EventLogEntryType.Error);
        }
        catch (Exception e) // Nothing else observes this task, and the runtime writes the message to the event log.
        {
            Environment.FailFast($"The broker has stopped. {errors}", e);
        }
        // Windows applies the service's recovery actions only if the process exits without reporting that it has stopped.
        if (!_stopping.IsCancellationRequested) Environment.Exit(ExitCode);
    }
}
