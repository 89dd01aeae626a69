using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Mirroring.Source;

/// <summary>Reads the queues, exchanges and positions of a source that is an ActorBroker cluster. <see cref="SourceCluster.IsFailure"/>
/// recognizes the exceptions.</summary>
internal sealed class SourceExports(KafkaClient client)
{
    /// <summary>False for Kafka, and for releases before metadata.version 8.</summary>
    public async Task<bool> IsSupportedAsync(CancellationToken cancellation) =>
        (await Retry.RunAsync(client.Options, client.AnyAsync, cancellation).ConfigureAwait(false)).Versions.Supports(ApiKey.ExportRoutes);

    /// <summary>Returns metadata that has only queues, exchanges, bindings and policies.</summary>
    public async Task<MetadataImage> RoutesAsync(CancellationToken cancellation)
    {
        var response = await client.SendAsync(client.AnyAsync, new ExportRoutesRequest(), each => Check(each.ErrorCode), cancellation)
            .ConfigureAwait(false);
        return Decode(() =>
        {
            var wire = new WireReader(response.Events);
            return CopiedMetadata.ToImage(MetadataEvent.Codec.ReadAll(ref wire));
        });
    }

    /// <param name="group">A share group, or null for the queue or exchange of <paramref name="topic"/>.</param>
    public async Task<List<PositionRecord.Snapshot>> PositionsAsync(string? group, TopicId topic, CancellationToken cancellation)
    {
        List<PositionRecord.Snapshot> positions = [];
        var request = new ExportPositionsRequest(group, topic, Partition: 0, FromOffset: Offset.None);
        while (true)
        {
            var response = await client.SendAsync(client.AnyAsync, request, each => Check(each.ErrorCode), cancellation)
                .ConfigureAwait(false);
            foreach (var page in response.Pages) Add(positions, Decode(() => SnapshotOf(page)));
            if (!response.HasMore || positions is not [.., { Key: var key, Stored.State: var state }]) return positions;
            var next = new ExportPositionsRequest(group, key.Topic, key.Partition, EndOf(state));
            request = next != request ? next : throw new InvalidDataException("The source keeps sending the same positions.");
        }
    }

    private static void Check(ErrorCode error) => KafkaException.ThrowIfError(error, error switch
    {
        ErrorCode.ClusterAuthorizationFailed => "The mirror's user needs the DescribeConfigs permission on the source cluster.",
        ErrorCode.UnsupportedVersion => "The source requires metadata.version 8. On that cluster, run: actorbroker cluster upgrade",
        _ => null,
    });

    private static Offset EndOf(PositionState state) => state.Ranges.IsEmpty ? state.Start : state.Ranges[^1].Last + 1;

    private static PositionRecord.Snapshot SnapshotOf(ExportPositionsResponse.Page page) =>
        PositionRecordCodec.Read(page.Key.Span, page.Value.Span, hasValue: true) as PositionRecord.Snapshot
        ?? throw new WireException("A position is not a snapshot.");

    /// <summary>Appends a page to its position, if that is the last one.</summary>
    private static void Add(List<PositionRecord.Snapshot> positions, PositionRecord.Snapshot page)
    {
        if (positions is not [.., var last] || last.Key != page.Key)
        {
            positions.Add(page);
            return;
        }
        var state = last.Stored.State;
        if (page.Stored.State.Start != EndOf(state)) throw new InvalidDataException("The source sent a position with a gap.");
        state = state with { Ranges = [.. state.Ranges, .. page.Stored.State.Ranges] };
        positions[^1] = last with { Stored = last.Stored with { State = state } };
    }

    private static T Decode<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (WireException e)
        {
            throw new InvalidDataException($"Can't read the source's queues or positions. Is its release newer? {e.Message}", e);
        }
    }
}
