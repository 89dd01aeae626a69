using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Mirroring.Source;

/// <summary>Lists what a mirror selects on its source. <see cref="SourceCluster.IsFailure"/> recognizes the exceptions.</summary>
/// <param name="registry">The name of this cluster's schema registry topic.</param>
/// <param name="findings">Receives what can't be copied.</param>
internal sealed class SourceCatalog(SourceCluster source, MetadataImage image, MirrorImage mirror, string registry, Findings findings)
{
    private const int TopicsPerRequest = 500;

    public SourceExports Exports { get; } = new(source.Client);

    /// <summary>The source's queues and exchanges. It is null unless <see cref="TopicsAsync"/> has selected a topic of one.</summary>
    public MetadataImage? Routes { get; private set; }

    /// <summary>Returns the copies that the mirror should have, in the order in which they must be created.</summary>
    public async Task<List<SourceTopic>> TopicsAsync(MetadataResponse metadata, CancellationToken cancellation)
    {
        List<SourceTopic> copies = [];
        foreach (var topics in TopicSelection.Select(image, mirror, metadata.Topics, findings).Chunk(TopicsPerRequest))
        {
            var request = new DescribeConfigsRequest(Array.ConvertAll(
                topics, topic => new DescribeConfigsRequest.Resource(ConfigResourceType.Topic, topic.Name!, null)));
            var response = await source.Client.SendToAnyAsync(request, cancellation).ConfigureAwait(false);
            var described = response.Results.ToLookup(result => result.ResourceName);
            foreach (var topic in topics)
            {
                var configs = described[topic.Name!].FirstOrDefault() ?? new() { ErrorCode = ErrorCode.UnknownTopicOrPartition };
                if (TopicSelection.CopyOf(image, mirror, topic, configs, findings) is { } copy) copies.Add(copy);
            }
        }
        WarnAboutRegistries(metadata, copies);
        return copies.Exists(copy => TopicSelection.HasOwner(copy.Role.Kind))
            ? await WithOwnersAsync(copies, cancellation).ConfigureAwait(false)
            : copies;
    }

    /// <summary>Returns the IDs of the groups whose offsets or positions the mirror copies.</summary>
    public async Task<(List<string> Consumers, List<string> Shares)> GroupsAsync(CancellationToken cancellation)
    {
        var matches = new MirrorSettings(mirror.Options).GroupFilter();
        var listed = await new GroupAdmin(source.Client).ListAsync(cancellation).ConfigureAwait(false);
        var isShare = listed.DistinctBy(group => group.GroupId).Where(group => matches(group.GroupId))
            .ToLookup(group => "share".Equals(group.GroupType, StringComparison.OrdinalIgnoreCase), group => group.GroupId);
        if (!isShare.Contains(true) || await Exports.IsSupportedAsync(cancellation).ConfigureAwait(false))
            return ([.. isShare[false]], [.. isShare[true]]);
        foreach (var group in isShare[true]) findings.Warn($"Group '{group}' is a share group, whose positions this source can't export.");
        return ([.. isShare[false]], []);
    }

    /// <summary>Returns the ACLs to create and to delete here. Both lists are empty unless the mirror copies ACLs.</summary>
    public async Task<(List<Acl> Created, List<Acl> Deleted)> AclChangesAsync(List<SourceTopic> topics, CancellationToken cancellation)
    {
        if (!new MirrorSettings(mirror.Options).SyncsAcls) return ([], []);
        var acls = await new AclAdmin(source.Client).ListAsync(AclFilter.All, cancellation).ConfigureAwait(false);
        return AclSelection.Changes(image, mirror, topics.Select(topic => topic.Name).ToHashSet(), registry, acls, findings);
    }

    private void WarnAboutRegistries(MetadataResponse metadata, List<SourceTopic> copies)
    {
        foreach (var topic in metadata.Topics.Where(topic => CopiedRegistry.Is(topic.Name!, topic.Kind, registry)))
        {
            var isSelected = copies.Exists(copy => copy.Name == topic.Name);
            if (CopiedRegistry.WarningFor(image, registry, topic.Name!, topic.FirstId(), isSelected) is { } warning) findings.Warn(warning);
        }
    }

    private async Task<List<SourceTopic>> WithOwnersAsync(List<SourceTopic> copies, CancellationToken cancellation)
    {
        var reason = "the source has just deleted it";
        try
        {
            if (!await Exports.IsSupportedAsync(cancellation).ConfigureAwait(false)) reason = "the source's release can't export it";
            else Routes = await Exports.RoutesAsync(cancellation).ConfigureAwait(false);
        }
        catch (KafkaException e)
        {
            reason = $"it can't be read. {e.Message.TrimEnd('.')}";
        }
        var routes = Routes ?? MetadataImage.Empty;
        List<SourceTopic> complete = [];
        foreach (var copy in copies.OrderBy(copy => CopiedOwners.RankOf(routes, copy.Name)))
        {
            var owner = CopiedOwners.DeclarationOf(routes, copy.Name);
            if (!TopicSelection.HasOwner(copy.Role.Kind)) complete.Add(copy);
            else if (!owner.IsEmpty) complete.Add(copy with { Owner = owner });
            else findings.Add(copy.Name, $"Topic '{copy.Name}' can't be mirrored without its queue or exchange, but {reason}.");
        }
        return complete;
    }
}
