using System.Security.Cryptography;
using ActorBroker.ObjectStorage;

namespace ActorBroker.Tests.Broker.ObjectStorage;

/// <summary>What every <see cref="IObjectStore"/> must do.</summary>
public abstract class ObjectStoreContract
{
    [SkippableTheory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5 << 20)]
    public async Task A_put_overwrites_the_whole_object(int sizeBytes)
    {
        var store = OpenEmpty();
        var buffer = RandomNumberGenerator.GetBytes(sizeBytes + 2);
        await store.PutAsync("a/date=1/x.y", "earlier"u8.ToArray(), default);
        await store.PutAsync("a/date=1/x.y", buffer.AsMemory(1, sizeBytes), default);
        Assert.Equal(buffer[1..^1], await store.GetAsync("a/date=1/x.y", default));
        Assert.Equal(["a/date=1/x.y"], await store.ListAsync("a/date=1/", default));
    }

    [SkippableTheory]
    [InlineData("x")]
    [InlineData("a/x")]
    [InlineData("a/missing/x")]
    [InlineData("missing/x")]
    public async Task A_missing_object_is_not_an_error(string key)
    {
        var store = await OpenWithAsync("a/other");
        Assert.Null(await store.GetAsync(key, default));
        Assert.Empty(await store.ListAsync(key, default));
        await store.DeleteAsync(key, default);
        await store.DiscardUnfinishedAsync(key, default);
    }

    [SkippableFact]
    public async Task A_listing_matches_the_prefix_and_skips_subfolders()
    {
        var store = await OpenWithAsync("top", "a/p-1", "a/p-10", "a/q", "a/p-folder/x", "ab/p-2");
        Assert.Equal(["a/p-1", "a/p-10"], await SortedKeysAsync(store, "a/p-"));
        Assert.Equal(["a/p-1", "a/p-10", "a/q"], await SortedKeysAsync(store, "a/"));
        Assert.Equal(["top"], await SortedKeysAsync(store, ""));
    }

    [SkippableFact]
    public async Task Deleting_and_replacing_remove_only_the_named_objects()
    {
        var store = await OpenWithAsync("a/1", "a/2", "a/3", "a/30");
        await store.DeleteAsync("a/3", default);
        await store.ReplaceAsync(["a/1", "a/2", "a/missing"], "a/0", "new"u8.ToArray(), default);
        await store.DiscardUnfinishedAsync("a/", default);
        Assert.Equal(["a/0", "a/30"], await SortedKeysAsync(store, "a/"));
        Assert.Equal("new"u8.ToArray(), await store.GetAsync("a/0", default));
    }

    [SkippableTheory]
    [InlineData("../x")]
    [InlineData("a/../../x")]
    [InlineData("a/%2e%2e/x")]
    [InlineData("/x")]
    [InlineData("a//x")]
    [InlineData("..\\x")]
    [InlineData("C:x")]
    [InlineData("x?acl")]
    public async Task A_key_that_could_leave_the_store_is_rejected(string key)
    {
        var store = OpenEmpty();
        await Assert.ThrowsAsync<ArgumentException>(() => store.PutAsync(key, new byte[1], default));
        await Assert.ThrowsAsync<ArgumentException>(() => store.GetAsync(key, default));
        await Assert.ThrowsAsync<ArgumentException>(() => store.ListAsync(key, default));
        await Assert.ThrowsAsync<ArgumentException>(() => store.DeleteAsync(key, default));
    }

    [SkippableFact]
    public async Task A_call_that_is_already_cancelled_changes_nothing()
    {
        var store = await OpenWithAsync("a/1");
        var cancelled = new CancellationToken(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.ReplaceAsync(["a/1"], "a/2", new byte[1], cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.PutAsync("a/2", new byte[1], cancelled));
        Assert.Equal(["a/1"], await store.ListAsync("a/", default));
    }

    internal abstract IObjectStore OpenEmpty();

    internal async Task<IObjectStore> OpenWithAsync(params string[] keys)
    {
        var store = OpenEmpty();
        foreach (var key in keys) await store.PutAsync(key, new byte[1], default);
        return store;
    }

    internal static async Task<string[]> SortedKeysAsync(IObjectStore store, string prefix) =>
        [.. (await store.ListAsync(prefix, default)).Order(StringComparer.Ordinal)];
}
