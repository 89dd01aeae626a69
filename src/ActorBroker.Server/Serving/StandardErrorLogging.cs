using System.Text.Encodings.Web;
using ActorBroker.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace ActorBroker.Server.Serving;

internal enum LogFormat
{
    Text,
    Json,
}

/// <summary>Logs each event as one line to standard error. Standard output has only the line that says that the broker is ready.</summary>
internal static class StandardErrorLogging
{
    /// <param name="level">The lowest level of events, until an admin client changes it.</param>
    /// <param name="toEventLog">Also logs to the Windows event log, because a service has no standard error.</param>
    public static ILoggerFactory Create(LogLevel level, LogFormat format, bool toEventLog = false) =>
        new LoggerLevels(LoggerFactory.Create(logging => Configure(logging, format, toEventLog)), level);

    private static void Configure(ILoggingBuilder logging, LogFormat format, bool toEventLog)
    {
        if (toEventLog && OperatingSystem.IsWindows()) WindowsService.AddEventLog(logging);
        logging.SetMinimumLevel(LogLevel.Trace).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        if (format == LogFormat.Json)
            logging.AddJsonConsole(json =>
            {
                json.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";
                json.UseUtcTimestamp = true;
                // The log has It's, not It\u0027s.
                json.JsonWriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
            });
        else
            logging.AddSimpleConsole(text =>
            {
                text.SingleLine = true;
                text.TimestampFormat = "yyyy-MM-dd HH:mm:ss.fff ";
                text.UseUtcTimestamp = true;
                text.ColorBehavior = LoggerColorBehavior.Disabled;
            });
    }
}
