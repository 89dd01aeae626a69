using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Threads;

/// <summary>A dispatcher for work that waits for a disk. Each piece of work gets a thread at once, unless <c>max-threads</c> are busy.
/// Threads start when they are first needed.</summary>
/// <remarks>Akka's <c>ForkJoinDispatcher</c> wakes at most one thread for each processor at a time. If these threads then block, the next
/// work stays in its queue although other threads are idle.</remarks>
internal sealed class BlockingDispatcher : MessageDispatcher
{
    private readonly Queue<IRunnable> _waiting = new();
    private readonly int _maxThreads;
    private int _threads;

    /// <summary>The threads that wait for work, including those that were woken and have not taken it yet.</summary>
    private int _idleThreads;

    /// <summary>Akka shuts a dispatcher down whenever it has no actors, and may use it again afterwards.</summary>
    private int _shutdowns;

    public BlockingDispatcher(MessageDispatcherConfigurator configurator)
        : base(configurator)
    {
        var config = configurator.Config;
        Id = config.GetString("id");
        Throughput = config.GetInt("throughput", 1);
        ShutdownTimeout = config.GetTimeSpan("shutdown-timeout", TimeSpan.FromSeconds(1));
        _maxThreads = config.GetInt("max-threads");
        if (_maxThreads < 1) throw new ConfigurationException($"{Id}.max-threads must be at least 1.");
    }

    protected override void ExecuteTask(IRunnable run)
    {
        lock (_waiting)
        {
            _waiting.Enqueue(run);
            Monitor.Pulse(_waiting);
            if (_waiting.Count <= _idleThreads || _threads == _maxThreads) return;
            new Thread(Work) { IsBackground = true, Name = Id }.UnsafeStart(_shutdowns);
            _threads++;
        }
    }

    /// <summary>Ends each thread as soon as it finds no work.</summary>
    protected override void Shutdown()
    {
        lock (_waiting)
        {
            _shutdowns++;
            Monitor.PulseAll(_waiting);
        }
    }

    private void Work(object? shutdownsAtStart)
    {
        while (Take((int)shutdownsAtStart!) is { } run)
        {
            try
            {
                run.Run();
            }
            catch (Exception e) // The exception would end the process.
            {
                ReportFailure(e);
            }
        }
    }

    /// <returns>Null if the thread must end.</returns>
    private IRunnable? Take(int shutdowns)
    {
        lock (_waiting)
        {
            _idleThreads++;
            while (_waiting.Count == 0 && _shutdowns == shutdowns) Monitor.Wait(_waiting);
            _idleThreads--;
            if (_waiting.TryDequeue(out var run)) return run;
            _threads--;
            return null;
        }
    }
}

/// <summary>The <c>type</c> in the dispatcher's configuration. All its actors share one dispatcher.</summary>
internal sealed class BlockingDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly BlockingDispatcher _dispatcher;

    public BlockingDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = new BlockingDispatcher(this);

    public override MessageDispatcher Dispatcher() => _dispatcher;
}
