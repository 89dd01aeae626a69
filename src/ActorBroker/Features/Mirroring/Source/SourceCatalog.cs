using ActorBroker.Client.Admin;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Mirroring.Source;

/// <summary>Lists what a mirror selects on its source. <see cref="SourceCluster.IsFailure"/> recognizes the exceptions.</summary>
/// <param name="findings">Receives what can't be copied.</param>
internal sealed class SourceCatalog(SourceCluster source, MetadataImage image, MirrorImage mirror, Findings findings)
{
    private const int TopicsPerRequest = 500;

    /// <summary>Returns the copies that the mirror should have.</summary>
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
        return copies;
    }

    /// <summary>Returns the IDs of the groups whose offsets the mirror copies.</summary>
    public async Task<List<string>> GroupsAsync(CancellationToken cancellation)
    {
        var matches = new MirrorSettings(mirror.Options).GroupFilter();
        var listed = await new GroupAdmin(source.Client).ListAsync(cancellation).ConfigureAwait(false);
        List<string> groups = [];
        foreach (var group in listed.DistinctBy(group => group.GroupId).Where(group => matches(group.GroupId)))
        {
            if (!"share".Equals(group.GroupType, StringComparison.OrdinalIgnoreCase)) groups.Add(group.GroupId);
            else findings.Warn($"Group '{group.GroupId}' is a share group, whose positions are not copied.");
        }
        return groups;
    }

    /// <summary>Returns the ACLs to create and to delete here. Both lists are empty unless the mirror copies ACLs.</summary>
    public async Task<(List<Acl> Created, List<Acl> Deleted)> AclChangesAsync(List<SourceTopic> topics, CancellationToken cancellation)
    {
        if (!new MirrorSettings(mirror.Options).SyncsAcls) return ([], []);
        var acls = await new AclAdmin(source.Client).ListAsync(AclFilter.All, cancellation).ConfigureAwait(false);
        return AclSelection.Changes(image, mirror, topics.Select(topic => topic.Name).ToHashSet(), acls, findings);
    }
}
