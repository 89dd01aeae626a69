using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Apis;

/// <summary>Answers the requests of one API, for all connections.</summary>
internal interface IApiHandler : IApiPermissions
{
    /// <summary>The connection calls this method when all its earlier requests are answered, and sends <see cref="RequestContext.Output"/>
    /// when the task ends. After an exception, the connection logs it and closes.</summary>
    ValueTask HandleAsync(RequestContext context);
}

/// <summary>
/// Decodes the request, checks the client's permissions, and encodes the response. All APIs except Produce and Fetch use it.
/// </summary>
internal abstract partial class ApiHandler<TRequest, TResponse> : IApiHandler
    where TRequest : class, IRequest<TRequest, TResponse>
    where TResponse : class, IWireValue<TResponse>
{
    // A broker without ACLs never builds the rule.
    private Rule? _permissions;

    public ApiKey Key => TRequest.Key;

    public ImmutableArray<Need> Needs => (_permissions ??= Permissions).Needs;

    /// <summary>Declares the permissions that a client needs, as listed in Kafka's documentation.</summary>
    protected abstract Rule Permissions { get; }

    public Checked Check(TRequest request, Access access) => (_permissions ??= Permissions).Check(request, access);

    public async ValueTask HandleAsync(RequestContext context)
    {
        var request = WithoutRepeats(context.Read<TRequest>());
        if (context.Access is not { } access)
        {
            context.Respond(await HandleAsync(request, context).ConfigureAwait(false));
            return;
        }
        var allowed = Check(request, access);
        context.Respond(allowed.Complete(allowed.Answer ?? await HandleAsync(allowed.Request, context).ConfigureAwait(false)));
    }

    /// <summary>Removes repeated entries from a request, before the permissions are checked.</summary>
    /// <remarks>A name takes a few bytes, and its answer may take megabytes or a read from disk. Without repeats, a response is never
    /// larger than the response about all topics or groups. A handler needs no override if it refuses repeats as Kafka does, or if an
    /// entry costs little more than its bytes.</remarks>
    protected virtual TRequest WithoutRepeats(TRequest request) => request;

    /// <param name="request">Its byte strings lie in the connection's buffer, which is reused when the task has ended.</param>
    protected abstract ValueTask<TResponse> HandleAsync(TRequest request, RequestContext context);
}
