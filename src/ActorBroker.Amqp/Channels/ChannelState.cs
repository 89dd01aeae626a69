using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Topology;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Quotas;
using ActorBroker.Security;
using Akka.Actor;

namespace ActorBroker.Amqp.Channels;

/// <summary>What the parts of one channel share. Only the channel's actor uses it.</summary>
internal sealed class ChannelState
{
    private Method? _request;

    public ChannelState(Session session, ushort number, IActorRef self)
    {
        Session = session;
        Self = self;
        Out = new(number, session.Agreed.FrameMax);
        Client = Server.ContextOf(session.Client, session.User.Principal);
        Memory = Server.Parts.Memory.Open(MemoryUse.Connections, Client.Tenant);
        Host = new(session.Agreed.Host, session.Owner, session.User.Name, Client.Permissions, () => Server.Parts.Metadata.Current);
    }

    public Session Session { get; }

    public AmqpServer Server => Session.Server;

    public IActorRef Self { get; }

    public ClientContext Client { get; }

    /// <summary>The memory of the channel's unacknowledged deliveries and transaction. It is released when the channel stops.</summary>
    public MemoryAccount Memory { get; }

    public VirtualHost Host { get; }

    public ChannelOutput Out { get; }

    /// <summary>Null until the client selects transaction mode.</summary>
    public Transaction? Transaction { get; set; }

    /// <summary>The <see cref="Method.Id"/> of the last command that has begun.</summary>
    public int Cause { get; set; }

    /// <summary>The first error. After it, the channel executes no command.</summary>
    public AmqpException? Error { get; private set; }

    /// <summary>True while a synchronous method is not answered. The next commands wait meanwhile.</summary>
    public bool IsBusy => _request is not null;

    public void Begin(Method request) => _request = request;

    /// <summary>Ends the synchronous method.</summary>
    public void Answer(Method? answer)
    {
        if (answer is not null && _request is not (null or INoWait { NoWait: true })) Out.Send(answer);
        _request = null;
    }

    public void Fail(AmqpException error, int? cause = null)
    {
        error.Cause = cause ?? Cause;
        Error ??= error;
        _request = null;
    }
}
