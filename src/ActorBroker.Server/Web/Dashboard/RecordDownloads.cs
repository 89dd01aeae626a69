using System.Text.Json;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Sends records to one user as files, one at a time, because a small batch can decompress to a very large record.</summary>
internal sealed class RecordDownloads(RecordPages records) : IDisposable
{
    /// <summary>Escaping can make the JSON of a record six times as large, and serializing it needs several copies.</summary>
    private const int MaxJsonBytes = 2 << 20;
    private static readonly TimeSpan TurnWait = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <param name="part"><c>key</c>, <c>value</c>, or <c>json</c> for a line of <c>consume --json</c>.</param>
    /// <exception cref="TimeoutException">Another download of this user has not ended in time.</exception>
    public async Task SendAsync(HttpContext context, TopicPartition partition, long offset, string part)
    {
        if (!await _turn.WaitAsync(TurnWait, context.RequestAborted))
            throw new TimeoutException("Another download is still running. Try again when it has finished.");
        try
        {
            var bytes = BytesOf(await records.OneAsync(partition, offset, context.RequestAborted), part)
                ?? throw new BadHttpRequestException($"The {part} of this record is null.", StatusCodes.Status404NotFound);
            // These headers keep a browser from showing the bytes as a page of this server, whatever they are.
            context.Response.Headers.XContentTypeOptions = "nosniff";
            context.Response.Headers.ContentSecurityPolicy = "sandbox; default-src 'none'";
            var name = $"{partition}-{offset}.{(part == "json" ? "jsonl" : $"{part}.bin")}";
            await TypedResults.Bytes(bytes, "application/octet-stream", name).ExecuteAsync(context);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private static byte[]? BytesOf(ConsumedRecord record, string part) => part switch
    {
        "key" => record.Key,
        "value" => record.Value,
        "json" when SizeOf(record) > MaxJsonBytes =>
            throw new UsageException("This record is too large to download as JSON. Download its value, or use 'actorbroker consume'."),
        "json" => [.. JsonSerializer.SerializeToUtf8Bytes(RecordPrinter.ToJson(record)), (byte)'\n'],
        _ => throw new UsageException($"part: invalid value '{part}'. Expected key, value or json."),
    };

    private static long SizeOf(ConsumedRecord record) => (record.Key?.Length ?? 0L) + (record.Value?.Length ?? 0)
        + record.Headers.Sum(header => 2L + header.Key.Length + (header.Value?.Length ?? 0));
}
