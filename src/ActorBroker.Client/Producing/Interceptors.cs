using System.Collections.Concurrent;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Producing;

/// <summary>Calls a producer's interceptors. An interceptor that throws is logged and skipped.</summary>
internal sealed class Interceptors(IReadOnlyList<IProducerInterceptor> interceptors, ILogger log)
{
    private readonly ConcurrentQueue<(ProducerBatch Batch, Offset First, Exception? Error)> _results = [];
    private int _waiting; // This counts the results that the interceptors have not seen.

    /// <returns>The record to send, or null if an interceptor dropped it.</returns>
    public Record<T>? OnSend<T>(Record<T> record)
    {
        for (var i = 0; i < interceptors.Count; i++)
        {
            try
            {
                if (interceptors[i].OnSend(record) is not { } next) return null;
                record = next;
            }
            catch (Exception e)
            {
                Log.InterceptorFailed(log, e, interceptors[i].GetType());
            }
        }
        return record;
    }

    /// <summary>Calls the interceptors on another thread, because the caller receives the responses of a broker. Only one thread is used,
    /// so that a blocking interceptor does not exhaust the thread pool.</summary>
    public void OnAcknowledged(ProducerBatch batch, Offset first, Exception? error)
    {
        if (interceptors.Count == 0) return;
        _results.Enqueue((batch, first, error));
        if (Interlocked.Increment(ref _waiting) == 1)
            ThreadPool.QueueUserWorkItem(static self => self.AcknowledgeAll(), this, preferLocal: false);
    }

    private void AcknowledgeAll()
    {
        do
        {
            if (_results.TryDequeue(out var result)) Acknowledge(result.Batch, result.First, result.Error);
        }
        while (Interlocked.Decrement(ref _waiting) > 0);
    }

    private void Acknowledge(ProducerBatch batch, Offset first, Exception? error)
    {
        foreach (var interceptor in interceptors)
        {
            try
            {
                for (var i = 0; i < batch.Records; i++)
                    interceptor.OnAcknowledged(batch.Partition, first.IsNone ? -1 : (first + i).Value, error);
            }
            catch (Exception e)
            {
                Log.InterceptorFailed(log, e, interceptor.GetType());
            }
        }
    }
}
