using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Mirroring;
using ActorBroker.Tests.Broker.Server.Mirrors;

namespace ActorBroker.Tests.Broker.Backups;

[Trait("Category", "Slow")]
public sealed class BackupFaultTests : BackupTest
{
    [Fact]
    public async Task Only_targets_that_the_operator_has_allowed_can_be_used()
    {
        string[] urls = [$"{RootUrl}-other", $"{RootUrl}/../other", $"{RootUrl}/a/%2e%2e/b", "file:///etc", "s3://bucket/prod"];
        foreach (var url in urls)
            foreach (var command in (string[])["create b --to", "list", "verify", "restore"])
                Assert.Contains("is not allowed", await AtSource.FailAsync($"backup {command} {url}"), StringComparison.Ordinal);

        var rejection = await AtSource.FailAsync("backup create b --to https://user:secret@example.com/");
        Assert.Contains("Expected s3://", rejection, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", rejection, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Root.Path));
    }

    [Fact]
    public async Task A_second_cluster_cannot_write_to_the_same_target()
    {
        await BackUpAsync();

        var rejection = await AtTarget.FailAsync($"backup create b --to {Url}");

        Assert.Contains($"holds the backup of cluster '{Source.Image.ClusterId}'", rejection, StringComparison.Ordinal);
        Assert.Contains("overlaps", await AtSource.FailAsync($"backup create c --to {Url}/logs"), StringComparison.Ordinal);
        await BackUpAsync();
    }

    [Fact]
    public async Task A_failing_target_is_reported_and_does_not_block_producers()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await BackUpAsync();
        await Source.DisposeAsync();
        Directory.Move(Root.Path, $"{Root.Path}-unmounted");
        await Source.StartAgainAsync();

        await UntilStatusAsync("does not exist");
        Assert.Contains("Backup 'b' is failing", await AtSource.FailAsync("cluster status"), StringComparison.Ordinal);
        await Source.Client.ProduceAsync("t", 0, "b");

        Directory.Move($"{Root.Path}-unmounted", Root.Path);
        await BackUpAsync();
        Assert.Equal(2, SegmentsOf("t").Length);
        await RestoreAsync();
        Assert.Equal("0=a 1=b", await AtTarget.RecordsAsync("t"));
    }

    [Theory]
    [InlineData(RecordBatchHeader.LeaderEpochAt)] // A batch's own CRC doesn't cover its epoch.
    [InlineData(RecordBatchHeader.SizeBytes)]
    public async Task A_corrupt_batch_in_the_only_replica_stops_the_backup_until_its_loss_is_accepted(int position)
    {
        foreach (var value in (string[])["a", "b", "c"]) await Source.Client.ProduceAsync("t", 0, value);
        using (var segment = Source.Disk.Open(Path.Combine("data", "t-0", "00000000000000000000.log"), LogFileMode.OpenExisting))
            segment.Write([0x40], (segment.LengthBytes / 3) + position);

        await AtSource.RunAsync($"backup create b --to {Url} --interval-ms 100 --retention-ms 3600000");

        await UntilStatusAsync("Failed to read offset 1");
        await AtSource.RunAsync("log accept-loss t --execute");
        await BackUpAsync();
        await RestoreAsync();
        Assert.Equal("0=a 2=c", await AtTarget.RecordsAsync("t"));
    }

    [Fact]
    public async Task A_renewal_that_keeps_failing_is_reported_and_does_not_stop_recovery_points()
    {
        const int RetentionMs = 300;
        await Source.Client.CreateAsync(
            "table", 1, ("cleanup.policy", "compact"), ("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0.01"));
        await Source.Client.ProduceAsync("table", 0, MirrorTest.BatchOf("cold"));
        await Source.Client.ProduceAsync("table", 0, MirrorTest.BatchOf("hot"));
        await BackUpAsync();
        await UntilAsync(async () =>
        {
            await Source.Client.ProduceAsync("table", 0, MirrorTest.BatchOf("hot"));
            return (await Source.Client.ReadAsync("table", 0))[1].Offset > 1;
        });
        // After the restart, the backup continues its copy only if compaction has kept the last batch of that copy.
        await BackUpAsync();
        // Stop the compaction, so that only the renewal reads the first segment again. The restart ends a pass that has begun.
        await AtSource.RunAsync("configs alter topic table --add min.compaction.lag.ms=3600000");
        await Source.DisposeAsync();
        await Source.StartAgainAsync();
        await BackUpAsync();
        var folder = Path.Combine("data", "table-0");
        var first = Source.Disk.List(folder).Select(file => file.Name).Where(name => name.EndsWith(".log", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal).First();
        using (var segment = Source.Disk.Open(Path.Combine(folder, first), LogFileMode.OpenExisting))
            segment.Write([0x40], RecordBatchHeader.SizeBytes);

        await AtSource.RunAsync($"backup update b --retention-ms {RetentionMs}");

        await UntilStatusAsync("Can't refresh the copy");
        await BackUpAsync(RetentionMs);
        await AtSource.RunAsync("log accept-loss table --execute");
        await UntilAsync(async () => await AtSource.TryAsync("backup status b") is (0, _));
    }

    [Fact]
    public async Task A_recovery_point_that_disappears_is_reported()
    {
        await BackUpAsync();

        // A round that is under way may replace the deleted points before the next one looks for them.
        await UntilAsync(async () =>
        {
            foreach (var point in Directory.GetFiles(Path.Combine(Root.Path, "prod", "points"), "*.point")) File.Delete(point);
            var (_, io) = await AtSource.TryAsync("backup status b");
            return io.Out.Contains("has disappeared from the target", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_corrupt_object_fails_the_verification_and_stops_a_restore_until_it_is_repaired()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await BackUpAsync();
        Assert.Contains("is intact", await AtTarget.RunAsync($"backup verify {Url}"), StringComparison.Ordinal);
        var path = Assert.Single(SegmentsOf("t"));
        var content = await File.ReadAllBytesAsync(path);
        // A batch's own CRC doesn't cover its offset.
        await File.WriteAllBytesAsync(path, [.. content[..7], 1, .. content[8..]]);

        Assert.Contains("' is corrupt.", await AtTarget.FailAsync($"backup verify {Url}"), StringComparison.Ordinal);
        await Target.Client.AskAsync(new RestoreBackupRequest("m", Url, UntilMs: -1));
        await Target.UntilProblemAsync("t", "is corrupt");

        await File.WriteAllBytesAsync(path, content);
        await UntilAsync(() => Target.Image.MirrorOf("t") is null);
        Assert.Equal("0=a", await AtTarget.RecordsAsync("t"));
    }

    [Fact]
    public async Task A_missing_object_is_reported_and_its_partition_is_uploaded_again()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await BackUpAsync();
        await Source.Client.ProduceAsync("t", 0, "b");
        await BackUpAsync();
        await StopBackupAsync();
        File.Delete(SegmentsOf("t")[0]);
        Assert.Contains("ends at offset 1 is missing", await AtTarget.FailAsync($"backup verify {Url}"), StringComparison.Ordinal);

        await BackUpAsync();

        await UntilStatusAsync("Later ones have a new copy");
        await BackUpAsync();
        await RestoreAsync();
        Assert.Equal("0=a 1=b", await AtTarget.RecordsAsync("t"));
    }

    [Fact]
    public async Task A_corrupt_recovery_point_is_reported_and_earlier_ones_remain_usable()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        var earlier = await BackUpAsync();
        await BackUpAsync();
        await Source.DisposeAsync();
        var latest = Directory.GetFiles(Path.Combine(Root.Path, "prod", "points"), "*.point").Max(StringComparer.Ordinal)!;
        await File.WriteAllBytesAsync(latest, (await File.ReadAllBytesAsync(latest))[..^1]);

        Assert.Contains("is unreadable", await AtTarget.FailAsync($"backup restore {Url}"), StringComparison.Ordinal);
        await RestoreAsync($"--until {earlier}");

        Assert.Equal("0=a", await AtTarget.RecordsAsync("t"));
        await Source.StartAgainAsync();
        await UntilStatusAsync("is unreadable");
        await BackUpAsync();
        await AtTarget.RunAsync($"backup verify {Url}");
    }

    [Fact]
    public async Task Records_that_expire_before_they_are_backed_up_are_reported()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await BackUpAsync();
        await StopBackupAsync();
        await Source.Client.ProduceAsync("t", 0, "b", "c");
        await Source.Client.ProduceAsync("t", 0, "d");
        await Source.Client.DeleteRecordsAsync("t", 0, before: 3);

        await BackUpAsync();

        await UntilStatusAsync("Offsets 1 to 2 of partition 't-0' were deleted");
        await RestoreAsync();
        Assert.Equal("3=d", await AtTarget.RecordsAsync("t"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_log_that_was_rolled_back_is_not_mixed_with_its_earlier_backup(long deletedBefore)
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await Source.DisposeAsync();
        var snapshot = Source.CopyDisk();
        await Source.StartAgainAsync();
        await Source.Client.ProduceAsync("t", 0, "lost");
        await Source.Client.DeleteRecordsAsync("t", 0, deletedBefore);
        await BackUpAsync();
        await Source.DisposeAsync();

        Source.Disk = snapshot;
        await Source.StartAgainAsync();
        await Source.Client.ProduceAsync("t", 0, "b");
        await Source.Client.ProduceAsync("t", 0, "c");
        await BackUpAsync();

        await RestoreAsync();
        Assert.Equal("0=a 1=b 2=c", await AtTarget.RecordsAsync("t"));
    }

    [Fact]
    public async Task Expired_points_are_deleted_with_the_segments_that_only_they_need()
    {
        const int RetentionMs = 300;
        await Source.Client.CreateAsync("gone", 1);
        var gone = Source.Image.Topic("gone")!.Id.Value;
        await Source.Client.ProduceAsync("gone", 0, "x");
        await Source.Client.ProduceAsync("t", 0, "a");
        var first = await BackUpAsync(RetentionMs);
        await Source.Client.ProduceAsync("t", 0, "b");
        await BackUpAsync(RetentionMs);

        await Source.Client.DeleteRecordsAsync("t", 0, before: 1);
        Assert.Equal(ErrorCode.None, await Source.Client.DeleteTopicAsync("gone"));

        await UntilAsync(() => SegmentsOf(gone).Length == 0 && SegmentsOf("t").Length == 1);
        var rejection = await AtTarget.FailAsync($"backup list {Url} --until {first}");
        Assert.Contains("The oldest recovery point", rejection, StringComparison.Ordinal);
        await StopBackupAsync();
        await RestoreAsync();
        Assert.Equal("1=b", await AtTarget.RecordsAsync("t"));
    }

    [Fact]
    public async Task An_upload_that_outlasts_the_tombstones_is_reported()
    {
        await Source.Client.CreateAsync(
            "table", 1, ("cleanup.policy", "compact"), ("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0.01"),
            ("delete.retention.ms", "100"));
        var round = 0;
        await UntilAsync(async () =>
        {
            await Source.Client.ProduceAsync("table", 0, MirrorTest.BatchOf("hot", $"cold-{round++}"));
            return round > 40 && (await Source.Client.ReadAsync("table", 0))[0].Offset > 0;
        });

        await AtSource.RunAsync($"backup create b --to {Url} --throttle 1024");

        await UntilStatusAsync("Uploading topic 'table' took longer than its delete.retention.ms");
    }

    [Fact]
    public async Task A_throttle_delays_the_upload_until_an_update_removes_it_and_the_upload_continues()
    {
        for (var i = 0; i < 3; i++) await Source.Client.ProduceAsync("t", 0, new string('x', 200_000));

        // The first batch uses up more than three minutes.
        await AtSource.RunAsync($"backup create b --to {Url} --throttle 1024");
        await UntilAsync(async () => (long?)(await AtSource.QueryAsync("backup status b"))[0]!["uploadedBytes"] > 200_000);
        await Source.Client.ProduceAsync("t", 0, "last");
        var first = Assert.Single(SegmentsOf("t"));
        Assert.Null((await AtSource.QueryAsync("backup status b"))[0]!["lastPoint"]);

        await AtSource.RunAsync("backup update b --throttle 0 --interval-ms 100 --retention-ms 60000");

        await AtSource.RunAsync("backup status b --wait").WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Matches("100 +60000 +none", await AtSource.RunAsync("backup status b"));
        Assert.Contains(first, SegmentsOf("t"));
        Assert.InRange(SegmentsOf("t").Sum(path => new FileInfo(path).Length), 600_000, 601_000);
        await RestoreAsync();
        Assert.Equal(await Source.BatchesAsync("t"), await Target.BatchesAsync("t"));
    }

    [Fact]
    public async Task An_empty_cluster_with_the_same_ID_cannot_take_over_the_target()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await BackUpAsync();
        await using var replacement = await MirrorBroker.StartAsync(
            ("backup.allowed.urls", RootUrl), ("cluster.id", Source.Image.ClusterId));
        await replacement.Client.CreateAsync("t", 1);

        var rejection = await new Site(replacement.Address).FailAsync($"backup create b --to {Url}");

        Assert.Contains("none of this cluster's topics", rejection, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_forced_promotion_keeps_what_was_restored_before_a_corrupt_object()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await BackUpAsync();
        await Source.Client.ProduceAsync("t", 0, "b");
        await BackUpAsync();
        await StopBackupAsync();
        await File.WriteAllTextAsync(SegmentsOf("t")[^1], "garbage");
        var restore = AtTarget.FailAsync($"backup restore {Url} --name m");
        await UntilAsync(() => Target.Image.MirrorOf("t") is not null);
        await Target.UntilProblemAsync("t", "is corrupt");

        await AtTarget.RunAsync("mirror promote m --force");

        Assert.Contains("before it was complete", await restore, StringComparison.Ordinal);
        Assert.Matches("restore.incomplete +true", await AtTarget.RunAsync("mirror status m"));
        await Target.Client.ProduceAsync("t", 0, "new");
        Assert.Equal("0=a 2=new", await AtTarget.RecordsAsync("t"));
    }

    [Fact]
    public async Task A_key_that_compaction_has_removed_eventually_leaves_the_backup()
    {
        const int RetentionMs = 300;
        await Source.Client.CreateAsync(
            "table", 1, ("cleanup.policy", "compact"), ("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0.01"));
        await Source.Client.ProduceAsync("table", 0, MirrorTest.BatchOf("key"));
        await BackUpAsync(RetentionMs);
        var original = Assert.Single(SegmentsOf("table"));

        await UntilAsync(async () =>
        {
            await Source.Client.ProduceAsync("table", 0, MirrorTest.BatchOf("key"));
            return (await Source.Client.ReadAsync("table", 0))[0].Offset > 0;
        });

        await UntilAsync(() => !File.Exists(original));
        await BackUpAsync(RetentionMs);
        await StopBackupAsync();
        await RestoreAsync("--topic table");
        var restored = await Target.Client.ReadAsync("table", 0);
        Assert.True(restored[0].Offset > 0);
        Assert.Equal((await Source.Client.ReadAsync("table", 0))[^1].Offset, restored[^1].Offset);
    }

    [Fact]
    public async Task A_new_chain_may_need_several_requests_to_reach_the_start_of_the_old_one()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await Source.DisposeAsync();
        var snapshot = Source.CopyDisk();
        await Source.StartAgainAsync();
        for (var i = 0; i < 2; i++) await Source.Client.ProduceAsync("t", 0, "lost");
        await Source.Client.DeleteRecordsAsync("t", 0, 3);
        await BackUpAsync();
        await Source.DisposeAsync();

        Source.Disk = snapshot;
        await Source.StartAgainAsync();
        for (var i = 0; i < 3; i++) await Source.Client.ProduceAsync("t", 0, new string('x', 1100));
        await AtSource.RunAsync($"backup create b --to {Url} --interval-ms 100 --retention-ms 3600000 --throttle 1024");
        await AtSource.RunAsync("backup status b --wait");

        await RestoreAsync();
        Assert.Equal(await Source.BatchesAsync("t"), await Target.BatchesAsync("t"));
    }
}
