using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;

namespace ActorBroker.Server.Web;

/// <summary>Decides which requests are allowed. Without a login, these are all requests from this machine and the reading requests from
/// other machines; but if HTTP should have a login, only monitoring is allowed.</summary>
/// <param name="host">The host at which the server listens.</param>
/// <param name="login">The login, or null if HTTP has none.</param>
/// <param name="whyLogin">Why HTTP should have a login, or null if it needs none.</param>
/// <param name="names">The hosts at which Kafka clients find this broker.</param>
/// <param name="isReadOnly">True if no request may change anything.</param>
internal sealed class WebAccess(
    string host, WebLogin? login = null, string? whyLogin = null, IEnumerable<string>? names = null, bool isReadOnly = false)
{
    /// <summary>Returns null if the request is allowed.</summary>
    public async Task<ProblemHttpResult?> RefuseAsync(HttpContext context)
    {
        var request = context.Request;
        if (login is null)
            return Refuse(request) ?? (whyLogin is not null && !IsMonitoring(request)
                ? Problems.Of(StatusCodes.Status403Forbidden, $"{whyLogin}, so HTTP requires authentication. Set "
                    + "listener.security.protocol.map = \"HTTP:SASL_SSL\", or HTTP:SASL_PLAINTEXT without TLS.")
                : null);
        // Load balancers ask for the health without a login.
        if (request.Path.StartsWithSegments("/healthz")) return null;
        return await login.RefuseAsync(context) ?? RefuseChange(request);
    }

    /// <summary>Returns why the sender of this request may change nothing, or null if it may.</summary>
    public string? WhyReadOnly(HttpRequest request) =>
        isReadOnly ? "This broker's HTTP port is read-only (http.read.only)."
        : login is null && !IsLocal(request) ? "Without authentication, changes are allowed only from the broker's host."
        : null;

    /// <summary>Returns null if the request is allowed.</summary>
    public ProblemHttpResult? Refuse(HttpRequest request)
    {
        // A web page of another site could reach this server by a name of its own that leads here (DNS rebinding).
        if (!IsAddress(request.Host.Host) && !(names ?? []).Append(host).Contains(request.Host.Host, StringComparer.OrdinalIgnoreCase)
            && !(IsMonitoring(request) && ServesOtherMachines))
            return Problems.Of(StatusCodes.Status403Forbidden,
                $"Unrecognized hostname '{request.Host.Host}'. Use the server's IP address, or add the hostname to advertised.listeners.");
        return RefuseChange(request);
    }

    /// <summary>Also rejects changes by a page of another site. Browsers send the origin of the page with each request that is not a
    /// GET.</summary>
    private ProblemHttpResult? RefuseChange(HttpRequest request)
    {
        // Another site can't read the response, but could still start searches and scans.
        if (request.Path.StartsWithSegments("/api/dashboard") && request.Headers["Sec-Fetch-Site"] is ["cross-site" or "same-site"])
            return Problems.Of(StatusCodes.Status403Forbidden, "Cross-site requests to the dashboard are not allowed.");
        if (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)) return null;
        if (WhyReadOnly(request) is { } why) return Problems.Of(StatusCodes.Status403Forbidden, why);
        return request.Headers.Origin is [{ } origin] && origin != $"{request.Scheme}://{request.Host}"
            ? Problems.Of(StatusCodes.Status403Forbidden, $"Cross-origin changes from {origin} are not allowed.")
            : null;
    }

    /// <summary>True for metrics and health checks, which have no records. A Prometheus or a load balancer on another machine may know the
    /// broker by any name.</summary>
    private static bool IsMonitoring(HttpRequest request) => request.Path == "/metrics" || request.Path.StartsWithSegments("/healthz");

    private bool ServesOtherMachines =>
        host != "localhost" && !(IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static bool IsAddress(string name) =>
        name.Equals("localhost", StringComparison.OrdinalIgnoreCase) || IPAddress.TryParse(name, out _);

    /// <summary>True if the client is on this machine and is not a proxy that forwards requests of others. Most proxies add one of these
    /// headers; nginx does so only if it is configured to, as <c>docs/how-to/security.md</c> explains.</summary>
    private static bool IsLocal(HttpRequest request) =>
        request.HttpContext.Connection.RemoteIpAddress is { } client && IPAddress.IsLoopback(client)
        && !request.Headers.ContainsKey("X-Forwarded-For") && !request.Headers.ContainsKey("Forwarded");
}
