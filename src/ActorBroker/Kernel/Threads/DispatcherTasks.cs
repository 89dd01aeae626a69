using Akka.Dispatch;

namespace ActorBroker.Threads;

/// <summary>Runs blocking or CPU-intensive work on a dispatcher. Code that awaits the result usually continues on the same
/// thread.</summary>
internal static class DispatcherTasks
{
    public static Task<T> RunAsync<T>(this MessageDispatcher threads, Func<T> work)
    {
        var result = new TaskCompletionSource<T>();
        threads.Schedule(() =>
        {
            try
            {
                result.SetResult(work());
            }
            catch (Exception e) // The caller observes it through the task.
            {
                result.SetException(e);
            }
        });
        return result.Task;
    }

    public static Task RunAsync(this MessageDispatcher threads, Action work) => threads.RunAsync(() =>
    {
        work();
        return true;
    });
}
