using System.Buffers.Binary;
using System.Text;
using System.Threading.Channels;
using ActorBroker.Tests.Broker.Server.Support;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>A collector receives the metrics of a broker's process.</summary>
[Trait("Category", "Process")]
public sealed class OtlpTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-otlp-").FullName;
    private readonly Channel<byte[]> _received = Channel.CreateUnbounded<byte[]>();
    private readonly WebApplication _collector;

    public OtlpTests()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _collector = builder.Build();
        _collector.MapPost("/v1/metrics", async (HttpRequest request) =>
        {
            using var body = new MemoryStream();
            await request.Body.CopyToAsync(body);
            await _received.Writer.WriteAsync(body.ToArray());
            return Results.Bytes([], "application/x-protobuf"); // An ExportMetricsServiceResponse without fields.
        });
    }

    public Task InitializeAsync() => _collector.StartAsync();

    public async Task DisposeAsync()
    {
        await _collector.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task The_environment_variables_of_OpenTelemetry_name_the_collector()
    {
        var broker = await BrokerProcess.StartAsync(
            _folder, Ports.Free(), ("OTEL_EXPORTER_OTLP_ENDPOINT", _collector.Urls.First()),
            ("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"), ("OTEL_METRIC_EXPORT_INTERVAL", "200"));
        try
        {
            await RunAsync("a\nb\nc\n", "produce", "orders", "--partition", "0");
            await RunAsync("", "consume", "orders", "--group", "billing", "--from-beginning", "--max-messages", "1");
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(90));
            while (true)
            {
                var values = Read(await _received.Reader.ReadAsync(limit.Token));
                if (values.GetValueOrDefault("kafka_consumergroup_lag consumergroup=billing partition=0 topic=orders") != 2) continue;
                Assert.Equal(3, values["kafka_server_brokertopicmetrics_messagesin_total partition=0 topic=orders"]);
                Assert.Equal(1, values["kafka_brokers"]);
                break;
            }
        }
        finally
        {
            broker.Kill();
        }

        async Task RunAsync(string input, params string[] args)
        {
            var (exit, io) = await TestIo.RunAsync(input, [.. args, "--bootstrap-server", broker.Address.ToString()]);
            Assert.True(exit == 0, io.Error);
        }
    }

    /// <returns>The values of an ExportMetricsServiceRequest (opentelemetry-proto), by name and attributes.</returns>
    private static Dictionary<string, double> Read(byte[] request) => (
        from resource in Fields(request, 1)
        from scope in Fields(resource, 2)
        from metric in Fields(scope, 2)
        from data in Fields(metric, 5).Concat(Fields(metric, 7)) // Gauge and Sum.
        from point in Fields(data, 1)
        let attributes = Fields(point, 7).Select(a => $" {Text(Fields(a, 1))}={Text(Fields(Fields(a, 2).Single(), 1))}")
            .Order(StringComparer.Ordinal)
        select (Name: Text(Fields(metric, 1)) + string.Concat(attributes), Value: ValueOf(point)))
            .ToDictionary(each => each.Name, each => each.Value);

    /// <summary>A double is field 4 of a NumberDataPoint, an integer field 6.</summary>
    private static double ValueOf(byte[] point) => Fields(point, 4).SingleOrDefault() is { } number
        ? BinaryPrimitives.ReadDoubleLittleEndian(number)
        : BinaryPrimitives.ReadInt64LittleEndian(Fields(point, 6).Single());

    private static string Text(IEnumerable<byte[]> field) => Encoding.UTF8.GetString(field.Single());

    /// <summary>The fields with this number that are messages, strings or 8 bytes long.</summary>
    private static List<byte[]> Fields(byte[] message, int number)
    {
        var found = new List<byte[]>();
        var input = new CodedInputStream(message);
        while (input.ReadTag() is > 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) != number) input.SkipLastField();
            else if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited) found.Add(input.ReadBytes().ToByteArray());
            else found.Add(BitConverter.GetBytes(input.ReadFixed64()));
        }
        return found;
    }
}
