using System.Runtime.InteropServices;
using ActorBroker.Server.Commands;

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
