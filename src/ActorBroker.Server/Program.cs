using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Serving;

if (OperatingSystem.IsWindows() && args is ["serve", ..] && args.Contains(ServeCommand.WindowsServiceFlag)) return WindowsService.Run(args);

// Commands write UTF-8, which a Windows console would otherwise decode with its legacy code page.
if (OperatingSystem.IsWindows() && !Console.IsOutputRedirected) Console.OutputEncoding = Encoding.UTF8;

// The first signal stops the command cleanly. A later signal kills the process, but not within a second, because some tools send both
// signals at once, or one signal to the process and to its group.
using var stopping = new CancellationTokenSource();
long? stoppedAt = null;
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
return await Cli.RunAsync(args, CommandIo.OfProcess(), stopping.Token);

void Stop(PosixSignalContext signal)
{
    stoppedAt ??= Environment.TickCount64;
    signal.Cancel = Environment.TickCount64 - stoppedAt < 1000;
    stopping.Cancel();
}
