using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Starts a restore, and waits for the mirror that runs it.</summary>
internal sealed class RestoreAdmin(KafkaClient client)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public async Task<RestoreSummary> StartAsync(string url, RestoreOptions options, CancellationToken cancellation)
    {
        // A user who may not watch the restore must learn that before it begins.
        await new MirrorAdmin(client).AskAllAsync(options.Name, cancellation);
        var request = new RestoreBackupRequest(options.Name, url, BackupAdmin.LimitOf(options.Until))
        {
            Topics = [.. options.Topics],
            NewName = options.NewName,
            SkipsGroups = options.SkipGroups,
            ValidateOnly = options.ValidateOnly,
        };
        var response = await client.SendAsync(
            client.ControllerAsync, request, each => KafkaException.ThrowIfError(each.ErrorCode, each.ErrorMessage), cancellation);
        return new(DateTimeOffset.FromUnixTimeMilliseconds(response.PointMs), response.Topics, response.Warnings);
    }

    /// <summary>Waits until every serving broker shows the topics as writable, and then deletes the mirror.</summary>
    public async Task CompleteAsync(string name, Action<string>? onWaiting, CancellationToken cancellation)
    {
        var mirrors = new MirrorAdmin(client);
        var promotion = new MirrorPromotion(client, name, new());
        string? reported = null;
        while (true)
        {
            var reports = await mirrors.AskAllAsync(name, cancellation);
            if (reports.Items.SelectMany(report => report.Value).Any(IsIncomplete))
                throw new KafkaException(
                    ErrorCode.InvalidRequest,
                    $"Restore '{name}' was promoted by force before it was complete, so records and consumer positions may be missing.");
            var blocker = MirrorMerge.Of(reports) is [{ State: MirrorState.Paused }]
                ? $"The restore is paused. To continue it, run: actorbroker mirror resume {name}"
                : promotion.BlockerOf(reports, client.Metadata.Response.Brokers.Select(broker => broker.NodeId));
            if (blocker is null) break;
            if (blocker != reported) onWaiting?.Invoke(blocker);
            reported = blocker;
            await Task.Delay(PollInterval, client.Options.Time, cancellation);
        }
        await mirrors.AlterAsync(new(MirrorOperation.Delete, name), cancellation);
    }

    private static bool IsIncomplete(DescribeMirrorsResponse.Mirror mirror) =>
        Array.Exists(mirror.Options, option => option.Key == MirrorOption.IncompleteKey);
}
