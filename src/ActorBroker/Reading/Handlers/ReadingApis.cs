using ActorBroker.Hosting;
using ActorBroker.Kafka;

namespace ActorBroker.Reading.Handlers;

/// <summary>Creates the handlers of the APIs that read records.</summary>
internal static class ReadingApis
{
    public static IApiHandler[] All(BrokerParts parts)
    {
        var (sockets, environment) = (parts.Options.Sockets, parts.Environment);
        var sessions = new FetchSessions(sockets.FetchSessions, environment.Time, () => (int)(uint)environment.NewId());
        return
        [
            new FetchHandler(
                parts.Replicas, sockets.FetchMaxBytes, sessions, environment.ClientTime, parts.Quotas.Leader, environment.Pool),
            new ReadKeyHandler(parts.Replicas),
        ];
    }
}
