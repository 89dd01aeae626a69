using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>Creates the HTTP servers that brokers call in tests, such as webhooks.</summary>
internal static class LoopbackHttp
{
    /// <summary>Returns a server that listens on a free port once it is started.</summary>
    /// <param name="certificate">The certificate for HTTPS, or null for HTTP.</param>
    public static WebApplication Create(RequestDelegate handle, X509Certificate2? certificate = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener =>
        {
            if (certificate is not null) listener.UseHttps(certificate);
        }));
        var app = builder.Build();
        app.Run(handle);
        return app;
    }
}
