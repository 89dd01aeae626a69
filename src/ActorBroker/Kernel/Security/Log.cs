using Microsoft.Extensions.Logging;

namespace ActorBroker.Security;

internal static partial class Log
{
    [LoggerMessage(7501, LogLevel.Error, "The changed certificates of {Listener} can't be read, so the earlier ones stay in use")]
    public static partial void CertificatesNotRead(ILogger log, Exception cause, string listener);

    [LoggerMessage(7502, LogLevel.Warning, "The keys for tokens can't be read from {Source}, so the earlier ones stay in use")]
    public static partial void KeysNotRead(ILogger log, Exception cause, Uri source);
}
