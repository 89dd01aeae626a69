namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>These tests run alone, because they measure the memory of the process.</summary>
[CollectionDefinition(nameof(MemoryTests), DisableParallelization = true)]
public sealed class MemoryCollection;

/// <summary>The memory that a broker needs for stored records.</summary>
[Collection(nameof(MemoryTests))]
[Trait("Category", "Slow")]
public sealed class MemoryTests() : AcceptanceTest(onDisk: true)
{
    /// <summary>The disk limits the size of logs; the memory does not.</summary>
    [Fact]
    public async Task Stored_records_do_not_stay_in_memory()
    {
        await Client.CreateAsync("t", 1, ("segment.bytes", "10000000"));
        var batch = TestBatch.Of(new string('x', 1_000_000));
        for (var i = 0; i < 10; i++) await Client.ProduceAsync("t", 0, batch);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        for (var i = 0; i < 300; i++) await Client.ProduceAsync("t", 0, batch);
        for (var i = 0; i < 4; i++) Assert.NotEmpty(await Client.ReadAsync("t", 0, from: 309 - i));
        var growth = GC.GetTotalMemory(forceFullCollection: true) - before;
        Assert.InRange(growth, long.MinValue, 60_000_000); // Pooled buffers: a busy machine uses more threads, and each has some.
    }
}
