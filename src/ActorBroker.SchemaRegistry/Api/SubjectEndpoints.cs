using System.Text.Json.Nodes;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Storage;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The requests that read or delete subjects and their versions.</summary>
internal sealed class SubjectEndpoints(RegistryStore store, Queries queries)
{
    /// <summary>Returns the subjects that match <c>subjectPrefix</c> and on which the caller has a permission, in order.</summary>
    public static IEnumerable<string> Matching(RegistryRequest request, RegistryState state, AclOperation operation)
    {
        var prefix = request.SubjectPrefix();
        return state.Subjects.Keys.Where(subject => subject.StartsWith(prefix, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal).Where(subject => request.Caller.May(operation, subject));
    }

    public Task<RegistryResponse> ListAsync(RegistryRequest request) => queries.RunExpensiveAsync(request, (state, _) =>
    {
        var deletedOnly = request.Flag("deletedOnly");
        var all = request.IncludesDeleted && !deletedOnly;
        var subjects = Matching(request, state, AclOperation.Describe)
            .Where(subject => all || state.VersionsOf(subject, includeDeleted: false).Any() != deletedOnly);
        return (RegistryResponse)Queries.ArrayOf(request.Page(subjects));
    });

    public Task<RegistryResponse> ListVersionsAsync(RegistryRequest request, string subject)
    {
        request.Caller.Require(AclOperation.Describe, subject);
        var deletedOnly = request.Flag("deletedOnly");
        return queries.RunAsync(request, state =>
        {
            var versions = Lookups.Versions(state, subject, request.IncludesDeleted).Where(version => !deletedOnly || version.IsDeleted);
            return Queries.ArrayOf(request.Page(versions).Select(version => version.Key.Version));
        });
    }

    public Task<RegistryResponse> GetAsync(RegistryRequest request, string subject, int number, bool textOnly)
    {
        request.Caller.Require(AclOperation.Read, subject);
        return queries.RunAsync(request, state =>
        {
            var version = Lookups.Version(state, subject, number, request.IncludesDeleted);
            return textOnly ? queries.OnlyText(request, state, state.SchemaOf(version)) : queries.Describe(request, state, version);
        }, allowsStale: true);
    }

    public Task<RegistryResponse> ListReferrersAsync(RegistryRequest request, string subject, int number)
    {
        request.Caller.Require(AclOperation.Describe, subject);
        return queries.RunAsync(request, state =>
        {
            var key = Lookups.Version(state, subject, number, includeDeleted: number != Candidate.Latest).Key;
            var live = state.ReferrersOf(key).Where(id => state.Schemas[id].Uses.Any(use => !state.Find(use)!.Value.IsDeleted));
            return Queries.ArrayOf(request.Page(live));
        });
    }

    public async Task<RegistryResponse> DeleteAsync(RegistryRequest request, string subject)
    {
        request.Caller.Require(AclOperation.Delete, subject);
        var permanent = request.Flag("permanent");
        var versions = await store.WriteAsync((state, _) => Deletion.OfSubject(state, subject, permanent)).ConfigureAwait(false);
        request.Caller.Audit($"{(permanent ? "permanent" : "soft")} deletion of subject '{subject}'");
        return Queries.ArrayOf(versions);
    }

    public async Task<RegistryResponse> DeleteAsync(RegistryRequest request, string subject, int number)
    {
        request.Caller.Require(AclOperation.Delete, subject);
        var permanent = request.Flag("permanent");
        var version = await store.WriteAsync((state, _) => Deletion.OfVersion(state, subject, number, permanent)).ConfigureAwait(false);
        request.Caller.Audit($"{(permanent ? "permanent" : "soft")} deletion of {new VersionKey(subject, version)}");
        return JsonValue.Create(version);
    }
}
