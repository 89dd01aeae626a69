namespace Services;

internal static class Stopping
{
    /// <summary>Cancels services that run forever, and waits for their end. Any other failure of a service is thrown.</summary>
    public static async Task StopAsync(this CancellationTokenSource stop, Task services)
    {
        await stop.CancelAsync();
        try
        {
            await services;
        }
        catch (OperationCanceledException)
        {
            // A consumer's loop ends with this exception when it is cancelled.
        }
    }
}
