using System.Collections.Immutable;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Security.Acls;

/// <summary>A request after its check.</summary>
/// <param name="Request">What the client may do. The handler gets only this.</param>
/// <param name="Answer">Not null: nothing is left for the handler, and this is its response.</param>
/// <param name="Complete">Adds the refusals to the response.</param>
internal readonly record struct Checked<TRequest, TResponse>(TRequest Request, TResponse? Answer, Func<TResponse, TResponse> Complete);

/// <summary>Checks the requests of one API before its handler gets them, and removes from its responses what the client may not know. The
/// methods add checks, which run in this order.</summary>
/// <param name="none">The response if all parts of a request are refused. Null: the handler gets the request without parts.</param>
internal sealed class ApiRule<TRequest, TResponse>(TResponse? none = null) : IApiRule
    where TRequest : class, IRequest<TRequest, TResponse>
    where TResponse : class, IWireValue<TResponse>
{
    private readonly List<Func<TRequest, Access, Checked<TRequest, TResponse>>> _checks = [];

    public ApiKey Key => TRequest.Key;

    public ImmutableArray<Need> Needs { get; private set; } = [];

    public Checked<TRequest, TResponse> Check(TRequest request, Access access)
    {
        var complete = new Stack<Func<TResponse, TResponse>>();
        TResponse? answer = null;
        foreach (var check in _checks)
        {
            var result = check(request, access);
            (request, answer) = (result.Request, result.Answer);
            complete.Push(result.Complete);
            if (answer is not null) break;
        }
        return new(request, answer, response => complete.Aggregate(response, static (r, next) => next(r)));
    }

    /// <summary>Refuses the whole request without a right.</summary>
    /// <param name="name">Null: the request does not concern such a resource.</param>
    public ApiRule<TRequest, TResponse> Request(
        AclOperation operation, AclResourceType type, Func<TRequest, string?> name, Func<TRequest, Need, TResponse> refuse) =>
        Request(operation, type, refuse, (request, access) =>
            name(request) is not { } resource || access.Rights.Check(new(operation, type), resource));

    /// <inheritdoc cref="Request(AclOperation, AclResourceType, Func{TRequest, string?}, Func{TRequest, Need, TResponse})"/>
    public ApiRule<TRequest, TResponse> Cluster(AclOperation operation, Func<TRequest, Need, TResponse> refuse) =>
        Request(operation, AclResourceType.Cluster, static _ => AclMatching.ClusterName, refuse);

    public ApiRule<TRequest, TResponse> Request(
        AclOperation operation, AclResourceType type, Func<TRequest, Need, TResponse> refuse, Func<TRequest, Access, bool> may)
    {
        var need = Add(operation, type, Refused.Request);
        return With((request, access) => may(request, access) ? Pass(request) : new(request, refuse(request, need), Same));
    }

    /// <summary>Refuses those parts of a request for which the client lacks a right.</summary>
    /// <param name="name">The part's resource. Null: it has none of this type.</param>
    /// <param name="with">Returns the request with the allowed parts.</param>
    /// <param name="add">Adds the refused parts to the response.</param>
    /// <param name="orCluster">The same right for the cluster is enough.</param>
    public ApiRule<TRequest, TResponse> Parts<TPart>(
        AclOperation operation, AclResourceType type, Func<TRequest, TPart[]?> parts, Func<TPart, Access, string?> name,
        Func<TRequest, TPart[], TRequest> with, Func<TResponse, TPart[], Need, TResponse> add, bool orCluster = false) =>
        Parts(
            operation, type, parts,
            (part, access) => name(part, access) is not { } resource || access.Rights.Check(new(operation, type), resource), with, add, orCluster);

    /// <inheritdoc cref="Parts{TPart}(AclOperation, AclResourceType, Func{TRequest, TPart[]}, Func{TPart, Access, string}, Func{TRequest, TPart[], TRequest}, Func{TResponse, TPart[], Need, TResponse}, bool)"/>
    /// <param name="may">The client has the right for all resources that the part names.</param>
    public ApiRule<TRequest, TResponse> Parts<TPart>(
        AclOperation operation, AclResourceType type, Func<TRequest, TPart[]?> parts, Func<TPart, Access, bool> may,
        Func<TRequest, TPart[], TRequest> with, Func<TResponse, TPart[], Need, TResponse> add, bool orCluster = false)
    {
        var need = Add(operation, type, Refused.Part);
        return With((request, access) =>
        {
            if (parts(request) is not { Length: > 0 } all) return Pass(request);
            if (orCluster && access.May(operation, AclResourceType.Cluster, AclMatching.ClusterName)) return Pass(request);
            var verdicts = Array.ConvertAll(all, part => may(part, access));
            if (Array.TrueForAll(verdicts, static allowed => allowed)) return Pass(request);
            TPart[] allowed = [.. all.Where((_, i) => verdicts[i])], refused = [.. all.Where((_, i) => !verdicts[i])];
            return new(with(request, allowed), allowed.Length == 0 ? none : null, response => add(response, refused, need));
        });
    }

    /// <summary>Replaces a request for all resources by one for those that the client may know.</summary>
    /// <param name="narrow">Null: there are none.</param>
    public ApiRule<TRequest, TResponse> Narrows(
        AclOperation operation, AclResourceType type, Func<TRequest, Access, TRequest?> narrow)
    {
        Add(operation, type, Refused.Hidden);
        return With((request, access) => narrow(request, access) is { } some ? Pass(some) : new(request, none, Same));
    }

    /// <summary>Removes from the response what the client may not know.</summary>
    public ApiRule<TRequest, TResponse> Hides(
        AclOperation operation, AclResourceType type, Func<TRequest, TResponse, Access, TResponse> without)
    {
        Add(operation, type, Refused.Hidden);
        return Completes(without);
    }

    /// <summary>Changes the response as far as it depends on the client's rights.</summary>
    public ApiRule<TRequest, TResponse> Completes(Func<TRequest, TResponse, Access, TResponse> complete) =>
        With((request, access) => new(request, null, response => complete(request, response, access)));

    private static TResponse Same(TResponse response) => response;

    private static Checked<TRequest, TResponse> Pass(TRequest request) => new(request, null, Same);

    private ApiRule<TRequest, TResponse> With(Func<TRequest, Access, Checked<TRequest, TResponse>> check)
    {
        _checks.Add(check);
        return this;
    }

    private Need Add(AclOperation operation, AclResourceType type, Refused refused)
    {
        var need = new Need(operation, type, refused);
        Needs = Needs.Add(need);
        return need;
    }
}
