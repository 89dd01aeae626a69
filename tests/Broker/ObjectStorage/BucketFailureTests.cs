using System.Collections.Concurrent;
using ActorBroker.Core.Configs;
using ActorBroker.Hosting.Options;
using ActorBroker.ObjectStorage;
using ActorBroker.Tests.Broker.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.ObjectStorage;

/// <summary>Both SDKs against a server that misbehaves.</summary>
public sealed class BucketFailureTests : IAsyncLifetime
{
    private const string Secret = "hunter2";

    private readonly WebApplication _server;
    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<string> _requests = [];
    private readonly Dictionary<string, string?> _configs = [];
    private RequestDelegate _respond = _ => Task.CompletedTask;
    private IBuckets? _buckets;

    public BucketFailureTests() => _server = LoopbackHttp.Create(context =>
    {
        _requests.Enqueue(context.Request.Path);
        return _respond(context);
    });

    public static TheoryData<string> Schemes => [BucketUrl.S3, BucketUrl.Azure];

    public async Task InitializeAsync()
    {
        await _server.StartAsync();
        UseEndpoint(_server.Urls.Single());
    }

    public async Task DisposeAsync()
    {
        _buckets?.Dispose();
        await _server.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Schemes))]
    public async Task An_error_has_the_status_and_the_code_but_not_the_text_of_the_server(string scheme)
    {
        _respond = context =>
        {
            context.Response.StatusCode = 507;
            context.Response.ContentType = "application/xml";
            return context.Response.WriteAsync($"<Error><Code>QuotaExceeded</Code><Message>{Secret}</Message></Error>");
        };
        var failure = await Assert.ThrowsAsync<IOException>(() => Open(scheme).PutAsync("k", new byte[1], default));
        Assert.Equal($"writing '{scheme}://lake/p/k' failed: the server responded with status 507 (QuotaExceeded)", failure.Message);
        Assert.Null(failure.InnerException);
        Assert.EndsWith("/lake/p/k", Assert.Single(_requests), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Schemes))]
    public async Task A_response_that_stalls_halfway_times_out(string scheme)
    {
        var stalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _respond = async context =>
        {
            await context.Response.WriteAsync("<");
            await context.Response.Body.FlushAsync();
            stalled.SetResult();
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        };
        var listing = Open(scheme).ListAsync("", default);
        await Task.WhenAny(stalled.Task, listing);
        _time.Advance(TimeSpan.FromMinutes(2));
        var failure = await Assert.ThrowsAsync<IOException>(() => listing);
        Assert.Equal($"listing '{scheme}://lake/p/' failed: timed out after 120000 ms (object.storage.timeout.ms)", failure.Message);
    }

    [Theory]
    [MemberData(nameof(Schemes))]
    public async Task A_redirect_is_not_followed(string scheme)
    {
        _respond = context =>
        {
            context.Response.Redirect($"{_server.Urls.Single()}/elsewhere", permanent: false, preserveMethod: true);
            return Task.CompletedTask;
        };
        await Assert.ThrowsAsync<IOException>(() => Open(scheme).PutAsync("k", new byte[1], default));
        Assert.Single(_requests);
    }

    [Theory]
    [InlineData(BucketUrl.S3, "<ListBucketResult><IsTruncated>{2}</IsTruncated><Contents><Key>p/{0}</Key></Contents>{1}</ListBucketResult>",
        "<NextContinuationToken>second</NextContinuationToken>")]
    [InlineData(BucketUrl.Azure,
        "<EnumerationResults><Blobs><Blob><Name>p/{0}</Name><Properties/></Blob></Blobs>{1}</EnumerationResults>",
        "<NextMarker>second</NextMarker>")]
    public async Task A_listing_reads_every_page(string scheme, string page, string continuation)
    {
        _respond = context => context.Response.WriteAsync(context.Request.QueryString.Value!.Contains("second", StringComparison.Ordinal)
            ? string.Format(page, "b", "", "false")
            : string.Format(page, "a", continuation, "true"));
        Assert.Equal(["a", "b"], await Open(scheme).ListAsync("", default));
    }

    [Theory]
    [MemberData(nameof(Schemes))]
    public async Task An_unreachable_server_is_reported_without_credentials(string scheme)
    {
        UseEndpoint($"http://127.0.0.1:{Ports.Free()}");
        var failure = await Assert.ThrowsAsync<IOException>(() => Open(scheme).DeleteAsync("k", default));
        Assert.Contains("refused", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, failure.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(BucketUrl.S3, "object.storage.s3.secret.access.key", "", "is not set in the broker configuration")]
    [InlineData(BucketUrl.Azure, "object.storage.azure.connection.string", "", "is not set in the broker configuration")]
    [InlineData(BucketUrl.Azure, "object.storage.azure.connection.string", Secret, "is not a valid connection string")]
    public void Unusable_credentials_are_reported_by_the_name_of_their_setting(string scheme, string key, string value, string problem)
    {
        _configs[key] = value;
        Assert.Equal($"{key} {problem}", Assert.Throws<IOException>(() => Open(scheme)).Message);
    }

    private void UseEndpoint(string origin)
    {
        _configs["object.storage.s3.endpoint"] = origin;
        _configs["object.storage.s3.path.style.access"] = "true";
        _configs["object.storage.s3.access.key.id"] = "id";
        _configs["object.storage.s3.secret.access.key"] = Secret;
        _configs["object.storage.azure.connection.string"] = $"BlobEndpoint={origin}/account;SharedAccessSignature=sig={Secret}";
    }

    private IObjectStore Open(string scheme)
    {
        _buckets = Buckets.Create(OptionsLoader.Load(null, _configs).Settings, _time);
        return _buckets.Open(BucketUrl.Parse($"{scheme}://lake/p")!);
    }
}
