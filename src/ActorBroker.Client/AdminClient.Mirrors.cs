using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

// Describing a mirror requires the DescribeConfigs permission on the cluster. All other operations require Alter, and those that read the
// mirror's status (verify, promote and delete) require both.
public sealed partial class AdminClient
{
    private MirrorAdmin Mirrors => new(_client);

    /// <summary>
    /// Creates a mirror, which copies topics of another cluster to this one at their original offsets. The copies appear shortly after this
    /// method returns, and are read-only until they are promoted. Also succeeds if the mirror exists with the same options.
    /// </summary>
    /// <param name="options">The mirror's options. <c>bootstrap.servers</c> (the source) and <c>topics</c> (a regular expression) are
    /// required. Certificates and keys must be PEM text, not paths.</param>
    /// <param name="validateOnly">True to inspect the source without creating the mirror.</param>
    /// <exception cref="KafkaException">An option is invalid, the source is unreachable, or a selected topic can't be mirrored.</exception>
    public async Task<MirrorPlan> CreateMirrorAsync(
        string mirror, Dictionary<string, string> options, bool validateOnly = false, CancellationToken cancellation = default)
    {
        var request = new AlterMirrorRequest(MirrorOperation.Create, mirror)
        {
            Options = [.. options.Select(option => new MirrorOption(option.Key, option.Value))],
            ValidateOnly = validateOnly,
        };
        var response = await Mirrors.AlterAsync(request, cancellation).ConfigureAwait(false);
        return new(response.Topics, response.Warnings);
    }

    /// <summary>Updates the specified options of a mirror, leaving its other options unchanged. The source is not contacted.</summary>
    /// <param name="changes">The new values, keyed by name. A null value restores the default.</param>
    /// <inheritdoc cref="DescribeMirrorAsync"/>
    public Task UpdateMirrorAsync(string mirror, Dictionary<string, string?> changes, CancellationToken cancellation = default) =>
        Mirrors.AlterAsync(
            new(MirrorOperation.Update, mirror) { Options = [.. changes.Select(change => new MirrorOption(change.Key, change.Value))] },
            cancellation);

    /// <summary>Returns all mirrors with their progress, ordered by name.</summary>
    public async Task<IReadOnlyList<MirrorInfo>> ListMirrorsAsync(CancellationToken cancellation = default) =>
        MirrorMerge.Of(await Mirrors.AskAllAsync(name: null, cancellation).ConfigureAwait(false));

    /// <summary>Returns a mirror with its progress. A broker that doesn't respond makes the progress of its partitions unknown.</summary>
    /// <exception cref="KafkaException">The mirror does not exist (<see cref="ErrorCode.ResourceNotFound"/>).</exception>
    public async Task<MirrorInfo> DescribeMirrorAsync(string mirror, CancellationToken cancellation = default) =>
        await Mirrors.FindAsync(mirror, cancellation).ConfigureAwait(false) ?? throw MirrorAdmin.NotFound(mirror);

    /// <summary>Stops copying, and cancels a promotion that is still waiting for the source. The topics remain read-only.</summary>
    /// <inheritdoc cref="DescribeMirrorAsync"/>
    public Task PauseMirrorAsync(string mirror, CancellationToken cancellation = default) =>
        Mirrors.AlterAsync(new(MirrorOperation.Pause, mirror), cancellation);

    /// <summary>Continues copying, acknowledges gaps, retries stopped partitions, and cancels a promotion that is still waiting.</summary>
    /// <inheritdoc cref="DescribeMirrorAsync"/>
    public Task ResumeMirrorAsync(string mirror, CancellationToken cancellation = default) =>
        Mirrors.AlterAsync(new(MirrorOperation.Resume, mirror), cancellation);

    /// <summary>Has the brokers compare every copied batch with the source. This reads all mirrored data on both clusters.</summary>
    /// <returns>The result for each partition. Check <see cref="MirrorVerification.IsMatch"/>.</returns>
    /// <exception cref="KafkaException">The mirror does not exist, or its source is unreachable.</exception>
    public async Task<MirrorVerification> VerifyMirrorAsync(string mirror, CancellationToken cancellation = default)
    {
        var described = await DescribeMirrorAsync(mirror, cancellation).ConfigureAwait(false);
        return await new MirrorVerifier(_client, described).RunAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Makes mirrored topics writable, and waits until every broker has applied that. Unless it is forced, the promotion first waits until
    /// the source is idle and everything has been copied. Cancelling this method does not cancel the promotion.
    /// </summary>
    /// <param name="options">Null for an unforced promotion of the whole mirror.</param>
    /// <exception cref="TimeoutException">The promotion has not completed in time. It continues on the brokers.</exception>
    /// <exception cref="KafkaException">The mirror does not exist, can't be promoted without force, or was paused or resumed in the
    /// meantime.</exception>
    public Task PromoteMirrorAsync(string mirror, PromotionOptions? options = null, CancellationToken cancellation = default) =>
        new MirrorPromotion(_client, mirror, options ?? new()).RunAsync(cancellation);

    /// <summary>Deletes a mirror and its credentials for the source. Promoted topics are kept. Deleting a restore that is
    /// incomplete cancels it, and deletes its topics.</summary>
    /// <returns>False if the mirror does not exist.</returns>
    /// <exception cref="KafkaException">The mirror still has read-only topics (<see cref="ErrorCode.InvalidRequest"/>).</exception>
    public async Task<bool> DeleteMirrorAsync(string mirror, CancellationToken cancellation = default)
    {
        var existed = await Mirrors.FindAsync(mirror, cancellation).ConfigureAwait(false) is not null;
        await Mirrors.AlterAsync(new(MirrorOperation.Delete, mirror), cancellation).ConfigureAwait(false);
        return existed;
    }
}
