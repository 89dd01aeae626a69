namespace ActorBroker.Client;

/// <summary>Reports the failures of records whose senders get no answer. An exception that concerns many records is reported
/// once.</summary>
/// <param name="report">Reports a failure. It may be called on any thread.</param>
internal sealed class SilentFailures(Action<Exception> report)
{
    private Exception? _reported;

    /// <summary>Waits until the record has a result, and never throws.</summary>
    public async Task WatchAsync(Delivery delivery)
    {
        try
        {
            await delivery.StoredAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Report(e);
        }
    }

    public void Report(Exception error)
    {
        if (Interlocked.Exchange(ref _reported, error) != error) report(error);
    }
}
