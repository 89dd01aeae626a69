using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka.Handlers.Metadata;

/// <summary>Answers ApiVersions. The connection itself answers unsupported versions, because it can't decode their requests.</summary>
/// <param name="metadata">The broker's metadata. With null, the response has no metadata.version.</param>
internal sealed class ApiVersionsHandler(MetadataCache? metadata = null) : ApiHandler<ApiVersionsRequest, ApiVersionsResponse>
{
    /// <summary>The response with the features whose levels never change.</summary>
    public static readonly ApiVersionsResponse Advertised = ApiVersionsResponse.Advertised();

    private static readonly ApiVersionsResponse InvalidSoftware = new() { ErrorCode = ErrorCode.InvalidRequest };

    protected override Rule Permissions => Rule.Anyone;

    protected override ValueTask<ApiVersionsResponse> HandleAsync(ApiVersionsRequest request, RequestContext context)
    {
        if (!request.HasValidSoftware(context.Version)) return new(InvalidSoftware);
        if (request.ClientSoftwareName is [_, ..] name) context.Status?.Software = $"{name} {request.ClientSoftwareVersion}";
        return new(metadata is null ? Advertised : At((short)metadata.Current.MetadataVersion));
    }

    private static ApiVersionsResponse At(short level) => Advertised with
    {
        SupportedFeatures =
        [
            new(ApiVersionsResponse.MetadataVersion, (short)MetadataVersions.Supported.Min, (short)MetadataVersions.Supported.Max),
            .. Advertised.SupportedFeatures,
        ],
        FinalizedFeaturesEpoch = level, // Clients keep the features with the highest epoch, and only this level ever changes.
        FinalizedFeatures = [new(ApiVersionsResponse.MetadataVersion, level, level), .. Advertised.FinalizedFeatures],
    };
}

/// <summary>Raises metadata.version. All updates of a request succeed or fail together.</summary>
/// <remarks>Known gaps: no level can be lowered, and the other features keep their levels.</remarks>
internal sealed class UpdateFeaturesHandler(IController controller) : ApiHandler<UpdateFeaturesRequest, UpdateFeaturesResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message, []));

    protected override async ValueTask<UpdateFeaturesResponse> HandleAsync(UpdateFeaturesRequest request, RequestContext context)
    {
        var result = Check(request.Updates);
        if (result.IsOk && Array.FindAll(request.Updates, u => u.Feature == ApiVersionsResponse.MetadataVersion) is [var update])
        {
            var answer = await controller.AskAsync(
                context, new ControllerCommand.RaiseMetadataVersion((MetadataVersion)update.Level, request.ValidateOnly), request.TimeoutMs,
                static failed => new ControllerCommand.RaiseMetadataVersion.Answer(failed)).ConfigureAwait(false);
            result = answer.Result;
        }
        return new UpdateFeaturesResponse(
            result.Error, result.Message,
            result.IsOk ? Array.ConvertAll(request.Updates, u => new UpdateFeaturesResponse.Result(u.Feature, ErrorCode.None)) : []);
    }

    private static ApiResult Check(UpdateFeaturesRequest.Update[] updates)
    {
        var others = ApiVersionsHandler.Advertised.FinalizedFeatures;
        foreach (var update in updates.Where(u => u.Feature != ApiVersionsResponse.MetadataVersion))
            if (!Array.Exists(others, f => f.Name == update.Feature && f.MaxVersionLevel == update.Level))
                return new ApiResult(
                    ErrorCode.InvalidUpdateVersion,
                    $"Only {ApiVersionsResponse.MetadataVersion} can be changed, and its levels do not correspond to Kafka releases. The "
                    + $"other features are always {string.Join(" and ", others.Select(f => $"{f.Name}={f.MaxVersionLevel}"))}.");
        return updates.DistinctBy(u => u.Feature).Count() == updates.Length
            ? ApiResult.Ok
            : new ApiResult(ErrorCode.InvalidRequest, "Duplicate feature in the request.");
    }
}
