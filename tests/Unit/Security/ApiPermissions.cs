using System.Runtime.CompilerServices;
using ActorBroker.Security.Acls;

namespace ActorBroker.Tests.Unit.Security;

/// <summary>Reads the permissions that the handlers declare. A rule uses no field of its handler, so this needs no broker.</summary>
internal static class ApiPermissions
{
    /// <summary>All APIs, in the order of their keys.</summary>
    public static IEnumerable<IApiPermissions> All => typeof(IApiPermissions).Assembly.GetTypes()
        .Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(IApiPermissions)))
        .Select(type => (IApiPermissions)RuntimeHelpers.GetUninitializedObject(type)).OrderBy(api => api.Key);

    public static THandler Of<THandler>()
        where THandler : IApiPermissions => (THandler)RuntimeHelpers.GetUninitializedObject(typeof(THandler));
}
