using ActorBroker.Journal.Files;
using ActorBroker.ObjectStorage;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.ObjectStorage;

public sealed class DirectoryStoreTests(DirectoryStoreTests.Threads threads)
    : ObjectStoreContract, IClassFixture<DirectoryStoreTests.Threads>, IDisposable
{
    private const string MemoryRoot = "lake";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorbroker-");
    private readonly FaultyFileSystem _disk = new(TimeProvider.System);

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public async Task Completed_changes_survive_a_power_cut()
    {
        var store = OpenInMemory();
        await store.PutAsync("a/b/1", "one"u8.ToArray(), default);
        await store.PutAsync("a/c/2", "two"u8.ToArray(), default);
        await store.DeleteAsync("a/c/2", default);
        _disk.CutPower();
        Assert.Equal("one"u8.ToArray(), await store.GetAsync("a/b/1", default));
        Assert.Null(await store.GetAsync("a/c/2", default));
    }

    [Theory]
    [InlineData("")]
    [InlineData("a")]
    [InlineData("a/b")]
    public async Task A_put_that_is_repeated_after_a_failed_directory_flush_survives_a_power_cut(string folder)
    {
        var store = OpenInMemory();
        _disk.FailDirectoryFlush = path => path == Path.Combine([MemoryRoot, .. folder.Split('/')]);
        await Assert.ThrowsAsync<FailedFlushException>(() => store.PutAsync("a/b/1", "one"u8.ToArray(), default));
        _disk.FailDirectoryFlush = null;

        await Open(_disk, MemoryRoot).PutAsync("a/b/1", "one"u8.ToArray(), default);
        _disk.CutPower();
        Assert.Equal("one"u8.ToArray(), await store.GetAsync("a/b/1", default));
    }

    [Fact]
    public async Task A_failed_directory_flush_keeps_what_another_writer_has_put_into_the_new_folder()
    {
        var store = OpenInMemory();
        _disk.FailDirectoryFlush = _ =>
        {
            _disk.FailDirectoryFlush = null;
            _disk.WriteAll(Path.Combine(MemoryRoot, "a", "2"), "two"u8);
            return true;
        };
        await Assert.ThrowsAsync<FailedFlushException>(() => store.PutAsync("a/1", "one"u8.ToArray(), default));
        Assert.Equal(["a/2"], await store.ListAsync("a/", default));
    }

    [Fact]
    public async Task A_put_does_not_rely_on_a_folder_whose_flush_is_failing_for_another_put()
    {
        var store = OpenInMemory();
        var second = Task.CompletedTask;
        _disk.FailDirectoryFlush = _ =>
        {
            _disk.FailDirectoryFlush = null;
            second = Open(_disk, MemoryRoot).PutAsync("a/2", "two"u8.ToArray(), default);
            SpinWait.SpinUntil(() => second.IsCompleted, TimeSpan.FromMilliseconds(200));
            Assert.False(second.IsCompleted, "The second put must wait for the outcome of this flush.");
            return true;
        };
        await Assert.ThrowsAsync<FailedFlushException>(() => store.PutAsync("a/1", "one"u8.ToArray(), default));
        await second;
        _disk.CutPower();
        Assert.Equal("two"u8.ToArray(), await store.GetAsync("a/2", default));
    }

    [Fact]
    public async Task A_failed_directory_flush_is_reported_even_if_the_disk_then_rejects_every_change()
    {
        var store = OpenInMemory();
        _disk.FailDirectoryFlush = _ =>
        {
            _disk.Fault = FaultyFileSystem.InputOutputError;
            return true;
        };
        var failure = await Assert.ThrowsAsync<FailedFlushException>(() => store.PutAsync("a/1", "one"u8.ToArray(), default));
        Assert.StartsWith($"Failed to flush '{MemoryRoot}'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_full_disk_keeps_the_objects_that_a_put_would_have_superseded()
    {
        var store = OpenInMemory();
        await store.PutAsync("a/1", "one"u8.ToArray(), default);
        _disk.FreeBytes = 2;
        await Assert.ThrowsAsync<IOException>(() => store.ReplaceAsync(["a/1"], "a/0", new byte[10], default));
        Assert.Equal(["1"], _disk.List(Path.Combine(MemoryRoot, "a")).Select(file => file.Name));
    }

    [Fact]
    public async Task A_failing_folder_is_not_mistaken_for_an_empty_one()
    {
        var store = OpenInMemory();
        await store.PutAsync("a/b/1", "one"u8.ToArray(), default);
        var folder = Path.Combine(MemoryRoot, "a", "b");
        _disk.Fault = path => path.StartsWith(folder, StringComparison.Ordinal) ? FaultyFileSystem.InputOutputError(path) : null;
        await Assert.ThrowsAsync<IOException>(() => store.ListAsync("a/b/", default));
        await Assert.ThrowsAsync<IOException>(() => store.GetAsync("a/b/1", default));
        await Assert.ThrowsAsync<IOException>(() => store.DeleteAsync("a/b/1", default));
    }

    [Fact]
    public async Task Temporary_files_are_not_listed_and_are_discarded_only_for_their_prefix()
    {
        var store = await OpenWithAsync("a/p-1-x");
        var folder = Path.Combine(_root.FullName, "a");
        await File.WriteAllTextAsync(Path.Combine(folder, ".p-1-y.crashed.tmp"), "");
        await File.WriteAllTextAsync(Path.Combine(folder, ".p-11-y.running.tmp"), "");
        Assert.Equal(["a/p-1-x"], await store.ListAsync("a/", default));
        await store.DiscardUnfinishedAsync("a/p-1-", default);
        Assert.Equal([".p-11-y.running.tmp", "p-1-x"], Directory.GetFiles(folder).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    internal override IObjectStore OpenEmpty() => Open(PhysicalFileSystem.Instance, _root.FullName);

    private DirectoryStore OpenInMemory()
    {
        _disk.CreateDirectory(MemoryRoot);
        _disk.Sync();
        return Open(_disk, MemoryRoot);
    }

    private DirectoryStore Open(ILogFileSystem files, string root) =>
        new(new(files, root, "the root"), writerId: 1, threads.System.Dispatchers.DefaultGlobalDispatcher);

    public sealed class Threads : IAsyncLifetime
    {
        public ActorSystem System { get; } = ActorSystem.Create("directory-store");

        public Task InitializeAsync() => Task.CompletedTask;

        public Task DisposeAsync() => System.Terminate();
    }
}
