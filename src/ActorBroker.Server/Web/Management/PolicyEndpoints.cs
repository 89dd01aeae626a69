using ActorBroker.Client.Admin;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Web.Management;

/// <summary><c>/api/policies</c>.</summary>
internal static class PolicyEndpoints
{
    /// <returns>Null if the request is not supported.</returns>
    public static Task<Reply>? RouteAsync(ManagementRequest request) => (request.Method, request.Path[1..]) switch
    {
        ("GET", []) => ListAsync(request, host: null),
        ("GET", [var host]) => ListAsync(request, host),
        ("GET", [var host, var name]) => DescribeAsync(request, host, name),
        ("PUT", [var host, var name]) => SetAsync(request, host, name),
        ("DELETE", [var host, var name]) => DeleteAsync(request, host, name),
        _ => null,
    };

    private static async Task<Reply> ListAsync(ManagementRequest request, string? host) =>
        request.List((await new PolicyAdmin(request.Client).ListAsync(host, request.Aborted)).Select(DefinitionsExport.ToJson));

    private static async Task<Reply> DescribeAsync(ManagementRequest request, string host, string name)
    {
        var policies = await new PolicyAdmin(request.Client).ListAsync(host, request.Aborted);
        return request.One(policies.Where(policy => policy.Name == name).Select(DefinitionsExport.ToJson).FirstOrDefault());
    }

    private static async Task<Reply> SetAsync(ManagementRequest request, string host, string name)
    {
        var policy = (await request.ReadAsync()).ToPolicy(host, name);
        return Reply.Declared(isNew: !(await new PolicyAdmin(request.Client).AlterAsync(policy, request.Aborted)).Existed);
    }

    private static async Task<Reply> DeleteAsync(ManagementRequest request, string host, string name) =>
        await new PolicyAdmin(request.Client).DeleteAsync(host, name, request.Aborted) ? Reply.NoContent : Reply.NotFound();
}
