using System.Globalization;
using System.Net;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Quotas;
using ActorBroker.Kafka.Handlers.Configs;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka.Handlers.Security;

internal sealed class DescribeClientQuotasHandler(MetadataCache metadata)
    : ApiHandler<DescribeClientQuotasRequest, DescribeClientQuotasResponse>
{
    protected override Rule Permissions => new Rule()
        .Cluster(AclOperation.DescribeConfigs, (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message });

    protected override DescribeClientQuotasRequest WithoutRepeats(DescribeClientQuotasRequest request) =>
        request with { Components = [.. request.Components.Distinct()] };

    protected override ValueTask<DescribeClientQuotasResponse> HandleAsync(DescribeClientQuotasRequest request, RequestContext context)
    {
        var found = from configs in metadata.Current.Configs
                    where configs.Key.Type == ConfigResourceType.ClientQuota
                    let parts = QuotaEntity.Of(configs.Key)!.Value.Parts.ToArray()
                    where Array.TrueForAll(request.Components, component => Array.Exists(parts, part => Matches(component, part)))
                        && (!request.Strict || parts.Length == request.Components.Length)
                    orderby configs.Key.Name
                    select new DescribeClientQuotasResponse.Entry(
                        Array.ConvertAll(
                            parts, part => new QuotaEntityPart(part.Type, part.Name == QuotaEntity.Default ? null : part.Name)),
                        [.. configs.Value.Select(config => new DescribeClientQuotasResponse.QuotaValue(
                            config.Key, double.Parse(config.Value, CultureInfo.InvariantCulture)))]);
        return new(new DescribeClientQuotasResponse { Entries = [.. found] });
    }

    private static bool Matches(DescribeClientQuotasRequest.Component component, (string Type, string Name) part) =>
        component.EntityType == part.Type && component.MatchType switch
        {
            DescribeClientQuotasRequest.Exact => component.Match == part.Name,
            DescribeClientQuotasRequest.Default => part.Name == QuotaEntity.Default,
            _ => true,
        };
}

internal sealed class AlterClientQuotasHandler(IController controller) : ApiHandler<AlterClientQuotasRequest, AlterClientQuotasResponse>
{
    private static readonly ApiResult Unknown = new(
        ErrorCode.InvalidRequest,
        "A quota entity must be a user, a client-id, both, or an ip such as 10.0.0.5. Entity names must not be empty.");

    protected override Rule Permissions => new Rule().Cluster(AclOperation.AlterConfigs, (request, need) => new(
        Array.ConvertAll(request.Entries, entry => new AlterClientQuotasResponse.Entry(need.Error, need.Message, entry.Entity))));

    protected override async ValueTask<AlterClientQuotasResponse> HandleAsync(AlterClientQuotasRequest request, RequestContext context)
    {
        var entities = Array.ConvertAll(request.Entries, entry => EntityOf(entry.Entity));
        var changes = request.Entries.Zip(entities).Where(pair => pair.Second is not null).Select(pair => new ConfigChange(
            pair.Second!.Value.Resource,
            [.. pair.First.Ops.Select(op => new ConfigEdit(
                op.Key, op.Remove ? ConfigOperation.Delete : ConfigOperation.Set, TextOf(op.Value)))],
            Replace: false));
        var results = new Queue<ConfigResult>(
            await ConfigChanges.AskAsync(controller, context, [.. changes], request.ValidateOnly).ConfigureAwait(false));
        return new([.. request.Entries.Zip(entities, (entry, entity) =>
        {
            var result = entity is null ? Unknown : results.Dequeue().Result;
            return new AlterClientQuotasResponse.Entry(result.Error, result.Message, entry.Entity);
        })]);
    }

    /// <summary>Writes whole numbers without an exponent, because most quotas are whole numbers of 64 bits.</summary>
    private static string TextOf(double value) => value == Math.Floor(value) && Math.Abs(value) < long.MaxValue
        ? ((long)value).ToString(CultureInfo.InvariantCulture)
        : value.ToString(CultureInfo.InvariantCulture);

    private static QuotaEntity? EntityOf(QuotaEntityPart[] parts) =>
        Array.Exists(
            parts, part => part.EntityName == "" || (part is { EntityType: "ip", EntityName: { } ip } && !IPAddress.TryParse(ip, out _)))
        ? null
        : QuotaEntity.Of(Array.ConvertAll(parts, part => (part.EntityType, NameOf(part))));

    /// <summary>An address is stored in the spelling by which connections find their quota.</summary>
    private static string NameOf(QuotaEntityPart part) => part is { EntityType: "ip", EntityName: { } ip }
        ? AddressText.Of(IPAddress.Parse(ip))
        : part.EntityName ?? QuotaEntity.Default;
}
