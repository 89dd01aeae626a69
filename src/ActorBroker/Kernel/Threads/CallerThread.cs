namespace ActorBroker.Threads;

/// <summary>
/// Lends the thread of a connection to <see cref="Replicas.PartitionDispatcher"/> while the connection sends messages to replicas. An idle
/// replica runs on it immediately, and the connections whose requests it completed then send their responses on the same thread.
/// </summary>
/// <remarks>
/// A hand-off to another thread costs more than such work itself. These bounds keep the lender from waiting for long: a thread is
/// lent explicitly; an actor that runs on it runs only as many others there as the lender allows; the dispatcher's throughput bounds
/// the messages of one run; at most <see cref="MaxContinuations"/> connections respond here, the others on the thread pool; and a
/// connection that has more to do than to respond leaves a borrowed thread first (<see cref="IsBorrowed"/>).
/// </remarks>
internal static class CallerThread
{
    private const int MaxContinuations = 4;

    private enum Mode : byte
    {
        NotLent,
        Lent,
        RunsMailbox,
    }

    [ThreadStatic]
    private static Mode t_mode;

    [ThreadStatic]
    private static bool t_continues;

    [ThreadStatic]
    private static Queue<(IThreadPoolWorkItem Work, WorkPool Pool)>? t_continuations;

    [ThreadStatic]
    private static int t_followUpsLeft;

    [ThreadStatic]
    private static Queue<IThreadPoolWorkItem>? t_followUps;

    /// <summary>True if another connection waits until this thread returns.</summary>
    public static bool IsBorrowed => t_continues;

    /// <summary>Lends the thread until the scope is disposed. The scope must end on the same thread, so it has no <c>await</c>.</summary>
    /// <param name="followUps">How many actors that get a message from an actor on this thread may run here after it.</param>
    public static Loan Lend(int followUps = 0)
    {
        if (t_mode != Mode.NotLent) return new Loan(outermost: false);
        t_mode = Mode.Lent;
        t_followUpsLeft = followUps;
        return new Loan(outermost: true);
    }

    /// <summary>Runs the mailbox here, if the thread is lent: at once, or as a follow-up of the mailbox that runs now.</summary>
    public static bool TryRun(IThreadPoolWorkItem mailbox)
    {
        if (t_mode == Mode.RunsMailbox && t_followUpsLeft > 0)
        {
            t_followUpsLeft--;
            (t_followUps ??= new()).Enqueue(mailbox);
            return true;
        }
        if (t_mode != Mode.Lent) return false;
        t_mode = Mode.RunsMailbox;
        try
        {
            mailbox.Execute();
            while (t_followUps is { Count: > 0 } followUps) followUps.Dequeue().Execute();
        }
        finally
        {
            t_mode = Mode.Lent;
        }
        return true;
    }

    /// <summary>Runs the mailbox on this thread of the pool.</summary>
    public static void RunOnPool(IThreadPoolWorkItem mailbox)
    {
        t_mode = Mode.RunsMailbox;
        try
        {
            mailbox.Execute();
        }
        finally
        {
            t_mode = Mode.NotLent;
            Continue(isLent: false);
        }
    }

    /// <summary>Runs <paramref name="work"/> after the mailbox that runs on this thread, or on the pool if no mailbox runs here.</summary>
    public static void RunAfterMailbox(IThreadPoolWorkItem work, WorkPool pool)
    {
        if (t_mode == Mode.RunsMailbox) (t_continuations ??= new()).Enqueue((work, pool));
        else pool.Queue(work);
    }

    private static void Continue(bool isLent)
    {
        if (t_continues || t_continuations is not { Count: > 0 } continuations) return;
        try
        {
            for (var left = MaxContinuations; left > 0 && continuations.TryDequeue(out var next); left--)
            {
                // While this flag is set, new continuations wait for this loop, instead of deepening the stack. The last continuation on a
                // thread of the pool may keep the thread, because nothing else waits for it.
                t_continues = isLent || continuations.Count > 0;
                next.Work.Execute();
            }
        }
        finally
        {
            t_continues = false;
            while (continuations.TryDequeue(out var next)) next.Pool.Queue(next.Work);
        }
    }

    /// <summary>The thread is lent until this is disposed. Then the connections that were answered continue on it.</summary>
    public readonly ref struct Loan(bool outermost)
    {
        public void Dispose()
        {
            if (!outermost) return;
            t_mode = Mode.NotLent;
            t_followUpsLeft = 0;
            Continue(isLent: true);
        }
    }
}
