using System.Globalization;
using System.Text;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Configs;
using ActorBroker.ObjectStorage;
using ActorBroker.Protocol;

namespace ActorBroker.Backups;

/// <summary>The layout of a backup's target. Thread-safe. <see cref="IsFailure"/> recognizes the exceptions.</summary>
/// <remarks>
/// <code>
/// owners/CLUSTER_ID                 empty; names the only cluster that may write here
/// points/NAME                       a <see cref="RecoveryPoint"/>
/// index/TOPIC_ID-PARTITION          empty; shows that the partition may have segments
/// logs/TOPIC_ID-PARTITION/NAME      a <see cref="StoredSegment"/>
/// </code>
/// No object is ever overwritten with different content.
/// </remarks>
/// <param name="prefix">Empty, or a key followed by a slash.</param>
internal sealed class BackupStore(BackupUrl url, IObjectStore store, string prefix)
{
    private readonly string _owners = $"{prefix}owners/";
    private readonly string _points = $"{prefix}points/";
    private readonly string _index = $"{prefix}index/";

    public BackupUrl Url => url;

    /// <summary>Returns whether an exception is a failure of the target or of this cluster, after which a retry may succeed.</summary>
    public static bool IsFailure(Exception error) =>
        error is IOException or UnauthorizedAccessException or InvalidDataException or TimeoutException;

    /// <summary>Reserves the target for a cluster. Each claimant writes its claim before it looks for others, so two can't both
    /// succeed.</summary>
    public async Task ClaimAsync(string clusterId, CancellationToken cancellation)
    {
        var own = OwnerKeyOf(clusterId);
        var owners = await store.ListAsync(_owners, cancellation).ConfigureAwait(false);
        if (owners.Count == 0)
        {
            await store.PutAsync(own, default, cancellation).ConfigureAwait(false);
            owners = await store.ListAsync(_owners, cancellation).ConfigureAwait(false);
            if (owners.Exists(owner => owner != own)) await store.DeleteAsync(own, cancellation).ConfigureAwait(false);
        }
        if (owners.Find(owner => owner != own) is { } other)
            throw new IOException($"'{url}' holds the backup of cluster '{other[_owners.Length..]}'. Each cluster needs its own target.");
    }

    /// <summary>Checks that this broker sees the same directory as the coordinator, which has claimed it.</summary>
    public async Task CheckSharedAsync(string clusterId, CancellationToken cancellation)
    {
        if (url.Bucket is null && await store.GetAsync(OwnerKeyOf(clusterId), cancellation).ConfigureAwait(false) is null)
            throw new IOException($"'{url}' is not the same directory on all brokers. Mount shared storage there, or use a bucket.");
    }

    /// <summary>Returns the recovery points, oldest first.</summary>
    public async Task<List<PointName>> ListPointsAsync(CancellationToken cancellation) =>
    [
        .. (await store.ListAsync(_points, cancellation).ConfigureAwait(false)).Select(key => PointName.Parse(key[_points.Length..]))
            .OfType<PointName>().OrderBy(name => (name.Round, name.TimeMs)),
    ];

    /// <exception cref="InvalidDataException">The point is missing or corrupt.</exception>
    public async Task<RecoveryPoint> GetPointAsync(PointName name, CancellationToken cancellation) => RecoveryPoint.FromBytes(
        name,
        await store.GetAsync($"{_points}{name}", cancellation).ConfigureAwait(false)
            ?? throw new InvalidDataException($"'{url}' no longer has the recovery point of {PointName.TextOf(name.TimeMs)}."));

    public Task PutPointAsync(RecoveryPoint point, CancellationToken cancellation) =>
        store.PutAsync($"{_points}{point.Name}", point.ToBytes(), cancellation);

    public Task DeletePointAsync(PointName name, CancellationToken cancellation) => store.DeleteAsync($"{_points}{name}", cancellation);

    /// <summary>Returns the partitions that may have segments, including those that no recovery point mentions.</summary>
    public async Task<List<TopicIdPartition>> ListLogsAsync(CancellationToken cancellation) =>
    [
        .. (await store.ListAsync(_index, cancellation).ConfigureAwait(false)).Order(StringComparer.Ordinal)
            .Select(key => ParseLog(key[_index.Length..])).OfType<TopicIdPartition>(),
    ];

    /// <summary>Must precede the first segment of each chain.</summary>
    public Task AddLogAsync(TopicIdPartition log, CancellationToken cancellation) =>
        store.PutAsync(_index + NameOf(log), default, cancellation);

    public Task RemoveLogAsync(TopicIdPartition log, CancellationToken cancellation) =>
        store.DeleteAsync(_index + NameOf(log), cancellation);

    public async Task<List<StoredSegment>> ListSegmentsAsync(TopicIdPartition log, CancellationToken cancellation)
    {
        var folder = FolderOf(log);
        var keys = await store.ListAsync(folder, cancellation).ConfigureAwait(false);
        return [.. keys.Order(StringComparer.Ordinal).Select(key => StoredSegment.Parse(key[folder.Length..])).OfType<StoredSegment>()];
    }

    public Task PutSegmentAsync(
        TopicIdPartition log, StoredSegment segment, ReadOnlyMemory<byte> batches, CancellationToken cancellation) =>
        store.PutAsync(FolderOf(log) + segment.Name, batches, cancellation);

    /// <exception cref="InvalidDataException">The segment is missing or corrupt.</exception>
    public async Task<byte[]> GetSegmentAsync(TopicIdPartition log, StoredSegment segment, CancellationToken cancellation)
    {
        var key = FolderOf(log) + segment.Name;
        var content = await store.GetAsync(key, cancellation).ConfigureAwait(false);
        return content is not null && segment.Matches(content)
            ? content
            : throw new InvalidDataException($"Object '{url}/{key[prefix.Length..]}' is {(content is null ? "missing" : "corrupt")}.");
    }

    public Task DeleteSegmentAsync(TopicIdPartition log, StoredSegment segment, CancellationToken cancellation) =>
        store.DeleteAsync(FolderOf(log) + segment.Name, cancellation);

    /// <summary>Frees the space of a partition's interrupted uploads.</summary>
    public Task DiscardUnfinishedAsync(TopicIdPartition log, CancellationToken cancellation) =>
        store.DiscardUnfinishedAsync(FolderOf(log), cancellation);

    /// <summary>Describes the result of <see cref="SegmentChain.Resolve"/>.</summary>
    public string DescribeMissing(TopicIdPartition log, Offset end) =>
        $"The object that ends at offset {end} is missing from '{url}/{FolderOf(log)[prefix.Length..]}'.";

    /// <summary>The ID is hexadecimal, because a file system may ignore case.</summary>
    private static string NameOf(TopicIdPartition log) =>
        string.Create(CultureInfo.InvariantCulture, $"{log.Topic.Value:x32}-{log.Partition}");

    private static TopicIdPartition? ParseLog(string name) => name.Split('-') is [var id, var index]
        && UInt128.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var topic)
        && int.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out var partition) ? new(new(topic), partition) : null;

    private string FolderOf(TopicIdPartition log) => $"{prefix}logs/{NameOf(log)}/";

    private string OwnerKeyOf(string clusterId) => ObjectKeys.IsKey(clusterId) && !clusterId.Contains('/')
        ? _owners + clusterId
        : _owners + Convert.ToHexStringLower(Encoding.UTF8.GetBytes(clusterId));
}
