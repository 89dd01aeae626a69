using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Threads;

/// <summary>The base of a <c>type</c> in a dispatcher's configuration. All actors of that configuration share one dispatcher.</summary>
internal abstract class SharedDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly MessageDispatcher _dispatcher;

    protected SharedDispatcherConfigurator(
        Config config, IDispatcherPrerequisites prerequisites, Func<MessageDispatcherConfigurator, MessageDispatcher> create)
        : base(config, prerequisites) => _dispatcher = create(this);

    public override MessageDispatcher Dispatcher() => _dispatcher;
}
