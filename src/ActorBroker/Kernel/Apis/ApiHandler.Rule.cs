using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Apis;

internal abstract partial class ApiHandler<TRequest, TResponse>
{
    /// <summary>A request after its check.</summary>
    /// <param name="Request">The part of the request that the client may send. The handler gets only this part.</param>
    /// <param name="Answer">The response if nothing is left for the handler, otherwise null.</param>
    /// <param name="Complete">Adds the refusals to the response.</param>
    public readonly record struct Checked(TRequest Request, TResponse? Answer, Func<TResponse, TResponse> Complete);

    /// <summary>Checks the requests of an API before its handler gets them, and removes from the responses what the client may not see. The
    /// methods add checks, which run in the order of the calls.</summary>
    /// <param name="none">The response if all parts of a request are refused. With null, the handler gets an empty request.</param>
    protected sealed class Rule(TResponse? none = null)
    {
        private readonly List<Func<TRequest, Access, Checked>> _checks = [];

        /// <summary>The rule that lets every client send the request.</summary>
        public static Rule Anyone => new();

        public ImmutableArray<Need> Needs { get; private set; } = [];

        public Checked Check(TRequest request, Access access)
        {
            var complete = new Stack<Func<TResponse, TResponse>>();
            TResponse? answer = null;
            foreach (var check in _checks)
            {
                var result = check(request, access);
                request = result.Request;
                answer = result.Answer;
                complete.Push(result.Complete);
                if (answer is not null) break;
            }
            return new(request, answer, response => complete.Aggregate(response, static (r, next) => next(r)));
        }

        /// <summary>Refuses the whole request if the client lacks a permission for the cluster.</summary>
        public Rule Cluster(AclOperation operation, Func<TRequest, Need, TResponse> refuse) =>
            Request(new(operation, AclResourceType.Cluster), static _ => AclMatching.ClusterName, refuse);

        /// <summary>Refuses the whole request if the client lacks a permission for the resource that the request names.</summary>
        /// <param name="name">Returns null if the request does not concern such a resource.</param>
        public Rule Request(Permission permission, Func<TRequest, string?> name, Func<TRequest, Need, TResponse> refuse) =>
            Request(
                permission, refuse,
                (request, access) => name(request) is not { } resource || access.Permissions.Check(permission, resource));

        /// <summary>Refuses the whole request if <paramref name="may"/>, which checks the permission itself, returns false.</summary>
        public Rule Request(Permission permission, Func<TRequest, Need, TResponse> refuse, Func<TRequest, Access, bool> may)
        {
            var need = Add(permission, Refused.Request);
            return With((request, access) => may(request, access) ? Pass(request) : new(request, refuse(request, need), Same));
        }

        /// <summary>Refuses those parts of a request for which the client lacks a permission.</summary>
        /// <param name="name">Returns the part's resource, or null if the part has none of this type.</param>
        /// <param name="with">Returns the request with the allowed parts.</param>
        /// <param name="add">Adds the refused parts to the response.</param>
        /// <param name="orCluster">True if the same permission for the cluster is enough.</param>
        public Rule Parts<TPart>(
            Permission permission, Func<TRequest, TPart[]?> parts, Func<TPart, Access, string?> name,
            Func<TRequest, TPart[], TRequest> with, Func<TResponse, TPart[], Need, TResponse> add, bool orCluster = false) =>
            Parts(
                permission, parts,
                (part, access) => name(part, access) is not { } resource || access.Permissions.Check(permission, resource),
                with, add, orCluster);

        /// <summary>Refuses the parts for which <paramref name="may"/>, which checks the permission itself, returns false.</summary>
        public Rule Parts<TPart>(
            Permission permission, Func<TRequest, TPart[]?> parts, Func<TPart, Access, bool> may, Func<TRequest, TPart[], TRequest> with,
            Func<TResponse, TPart[], Need, TResponse> add, bool orCluster = false)
        {
            var need = Add(permission, Refused.Part);
            return With((request, access) =>
            {
                if (parts(request) is not { Length: > 0 } all) return Pass(request);
                if (orCluster && access.MayOnCluster(permission.Operation)) return Pass(request);
                var results = Array.ConvertAll(all, part => may(part, access));
                if (Array.TrueForAll(results, static allowed => allowed)) return Pass(request);
                TPart[] allowed = [.. all.Where((_, i) => results[i])], refused = [.. all.Where((_, i) => !results[i])];
                return new(with(request, allowed), allowed.Length == 0 ? none : null, response => add(response, refused, need));
            });
        }

        /// <summary>The configs of a topic or group need a permission for it, and all other configs need that permission for the
        /// cluster.</summary>
        public Rule Configs<TPart>(
            AclOperation operation, Func<TRequest, TPart[]> parts, Func<TPart, ConfigResource> resourceOf,
            Func<TRequest, TPart[], TRequest> with, Func<TResponse, TPart[], Need, TResponse> add)
        {
            foreach (var type in new[] { AclResourceType.Topic, AclResourceType.Group, AclResourceType.Cluster })
                Parts(new(operation, type), parts, (part, _) => Access.NameOf(resourceOf(part), type), with, add);
            return this;
        }

        /// <summary>Replaces a request for all resources with a request for the resources that the client may see.</summary>
        /// <param name="narrow">Returns null if the client may see no resource.</param>
        public Rule Narrows(Permission permission, Func<TRequest, Access, TRequest?> narrow)
        {
            Add(permission, Refused.Hidden);
            return With((request, access) => narrow(request, access) is { } some ? Pass(some) : new(request, none, Same));
        }

        /// <summary>Removes from the response what the client may not see.</summary>
        public Rule Hides(Permission permission, Func<TRequest, TResponse, Access, TResponse> without)
        {
            Add(permission, Refused.Hidden);
            return Completes(without);
        }

        /// <summary>Changes the response as far as it depends on the client's permissions.</summary>
        public Rule Completes(Func<TRequest, TResponse, Access, TResponse> complete) =>
            With((request, access) => new(request, null, response => complete(request, response, access)));

        private static TResponse Same(TResponse response) => response;

        private static Checked Pass(TRequest request) => new(request, null, Same);

        private Rule With(Func<TRequest, Access, Checked> check)
        {
            _checks.Add(check);
            return this;
        }

        private Need Add(Permission permission, Refused refused)
        {
            var need = new Need(permission, refused);
            Needs = Needs.Add(need);
            return need;
        }
    }
}
