using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Another process, such as a backup tool on Windows, has a file open when the broker flushes a partition.</summary>
public sealed class FileInUseTests : AcceptanceTest
{
    private volatile bool _isInUse;

    public FileInUseTests() => Files = new FaultyFileSystem(TimeProvider.System)
    {
        FailFlush = path => _isInUse && path.Contains("held-0", StringComparison.Ordinal) ? throw SharingViolations.InUse(path) : false,
    };

    [Fact]
    public async Task The_partition_recovers_without_a_restart_once_the_file_is_closed()
    {
        await InterruptFlushAsync();
        await Client.CreateAsync("other", 1);
        Assert.Equal(0, await Client.ProduceAsync("other", 0, "unaffected"));

        _isInUse = false;
        await UntilAsync(async () => await Client.ErrorOfProduceAsync("held", 0, TestBatch.Of("after")) == ErrorCode.None);
        var values = await Client.ReadValuesAsync("held", 0);
        Assert.Equal("before", values[0]);
        Assert.Equal("after", values[^1]);
    }

    [Fact]
    public async Task A_topic_can_be_deleted_and_recreated_while_its_partition_waits_to_recover()
    {
        await InterruptFlushAsync();
        Assert.Equal(ErrorCode.None, await Client.DeleteTopicAsync("held"));

        _isInUse = false;
        await Client.CreateAsync("held", 1);
        await UntilAsync(async () => await Client.ErrorOfProduceAsync("held", 0, TestBatch.Of("new")) == ErrorCode.None);
        Assert.Equal(["new"], await Client.ReadValuesAsync("held", 0));
        Assert.DoesNotContain(Files!.List(Folder), entry => entry.Name.EndsWith("-stray", StringComparison.Ordinal));
    }

    private async Task InterruptFlushAsync()
    {
        await Client.CreateAsync("held", 1, ("flush.messages", "1"));
        await Client.ProduceAsync("held", 0, "before");
        _isInUse = true;
        Assert.Equal(ErrorCode.KafkaStorageError, await Client.ErrorOfProduceAsync("held", 0, TestBatch.Of("rejected")));
    }
}
