using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Tests.Broker.Client.Support;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Broker.Client.Producing;

/// <summary>Transactions and commands read the producer's failures after a flush, so a flush must not end before they are known.</summary>
public sealed class FlushTests
{
    [Fact]
    public async Task A_flush_waits_for_a_refused_batch_whose_failure_is_not_recorded_yet()
    {
        await using var broker = new StoringBroker(partitions: 2) { Refuse = _ => ErrorCode.InvalidRecord };
        var log = new LogHook();
        await using var client = new KafkaClient(new([broker.Address]) { Logging = log });
        await using var producer = new RecordProducer(client, new() { Linger = TimeSpan.FromHours(1) });
        for (var partition = 0; partition < 2; partition++)
            await producer.SendAsync(new("t", null, new byte[1], partition), CancellationToken.None);

        // One response refuses both batches, and the producer logs the first failure before it records the second.
        var between = new TaskCompletionSource<Task<long>>(TaskCreationOptions.RunContinuationsAsynchronously);
        log.OnLine = () =>
        {
            if (producer.Failure is not null && !between.Task.IsCompleted) between.SetResult(FailedAfterFlushAsync());
        };
        Assert.Equal(2, await FailedAfterFlushAsync());
        Assert.Equal(2, await await between.Task.WaitAsync(TimeSpan.FromMinutes(1)));

        async Task<long> FailedAfterFlushAsync()
        {
            await producer.FlushAsync(CancellationToken.None);
            return producer.FailedRecords;
        }
    }

    private sealed class LogHook : ILoggerFactory, ILogger
    {
        public Action? OnLine { get; set; }

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            OnLine?.Invoke();

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => OnLine = null;
    }
}
