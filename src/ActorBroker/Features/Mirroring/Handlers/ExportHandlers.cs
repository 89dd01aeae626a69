using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Mirroring.Handlers;

/// <summary>Serves the mirror of another cluster, of which this cluster is the source.</summary>
internal sealed class ExportRoutesHandler(MetadataCache metadata) : ApiHandler<ExportRoutesRequest, ExportRoutesResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.DescribeConfigs, (_, need) => new(need.Error, default));

    protected override ValueTask<ExportRoutesResponse> HandleAsync(ExportRoutesRequest request, RequestContext context)
    {
        var routes = metadata.Current.Routes;
        ImmutableArray<MetadataEvent> events = [.. routes.Declarations(), .. routes.InboxesAndBindings()];
        return new(new ExportRoutesResponse(ErrorCode.None, WireWriter.ToBytes(wire => MetadataEvent.Codec.WriteAll(wire, events))));
    }
}

/// <inheritdoc cref="ExportRoutesHandler"/>
internal sealed class ExportPositionsHandler(PositionStore positions) : ApiHandler<ExportPositionsRequest, ExportPositionsResponse>
{
    protected override Rule Permissions =>
        new Rule().Cluster(AclOperation.DescribeConfigs, (_, need) => new(need.Error, [], HasMore: false));

    protected override async ValueTask<ExportPositionsResponse> HandleAsync(ExportPositionsRequest request, RequestContext context)
    {
        var image = positions.Image;
        if (!image.Allows(MetadataVersion.V8)) return new(ErrorCode.UnsupportedVersion, [], HasMore: false);
        if (image.Topic(TopicImage.ShareGroupState) is null) return new(ErrorCode.None, [], HasMore: false);
        var export = new ExportPositions(request.Group, request.Topic, request.Partition, request.FromOffset);
        var exported = await positions.AskAsync(export, static error => new PositionsExported(error, [], false)).ConfigureAwait(false);
        var pages = exported.Pages.Select(page => new ExportPositionsResponse.Page(page.Key, page.Value));
        return new(exported.Error, [.. pages], exported.HasMore);
    }
}
