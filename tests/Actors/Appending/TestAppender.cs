using ActorBroker.Appending;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Scheduling;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Appending;

internal static class TestAppender
{
    public static LogAppender Of(LocalReplicas? replicas = null, int broker = 1) =>
        new(new BrokerId(broker), replicas ?? new(), new DelayedDelivery(new(max: 10)), TimeProvider.System, NullLogger.Instance);
}
