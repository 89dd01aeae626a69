using Akka.Actor.Setup;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Diagnostics;

/// <summary>Passes the host's logging to <see cref="Hosting.ActorLogger"/>.</summary>
internal sealed class LoggingSetup(ILoggerFactory factory) : Setup
{
    public ILoggerFactory Factory { get; } = factory;
}
