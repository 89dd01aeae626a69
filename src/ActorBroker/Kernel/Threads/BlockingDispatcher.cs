using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Threads;

/// <summary>
/// A dispatcher for blocking disk I/O. Each work item gets a thread immediately unless <c>max-threads</c> are already busy. Threads start
/// on demand and exit after being idle for <c>keep-alive-time</c>.
/// </summary>
/// <remarks>Akka's <c>ForkJoinDispatcher</c> wakes at most one thread for each processor at a time. If these threads then block, the next
/// work stays in its queue although other threads are idle.</remarks>
internal sealed class BlockingDispatcher : MessageDispatcher
{
    private readonly Queue<IRunnable> _waiting = new();
    private readonly int _maxThreads;
    private readonly TimeSpan _keepAlive;
    private int _threads;

    /// <summary>The threads that wait for work, including those that were woken and have not taken it yet.</summary>
    private int _idleThreads;

    public BlockingDispatcher(MessageDispatcherConfigurator configurator)
        : base(configurator)
    {
        var config = configurator.Config;
        Id = config.GetString("id");
        Throughput = config.GetInt("throughput", 1);
        _keepAlive = config.GetTimeSpan("keep-alive-time");
        _maxThreads = config.GetInt("max-threads");
        if (_maxThreads < 1) throw new ConfigurationException($"{Id}.max-threads must be at least 1.");
        if (_keepAlive.TotalDays > 1) throw new ConfigurationException($"{Id}.keep-alive-time must be at most a day.");
    }

    protected override void ExecuteTask(IRunnable run)
    {
        lock (_waiting)
        {
            _waiting.Enqueue(run);
            Monitor.Pulse(_waiting);
            if (_waiting.Count <= _idleThreads || _threads == _maxThreads) return;
            new Thread(Work) { IsBackground = true, Name = Id }.UnsafeStart();
            _threads++;
        }
    }

    protected override void Shutdown()
    {
        // The threads end by themselves. Akka calls this method by a timer, which never fires if the actor system has ended.
    }

    private void Work()
    {
        while (Take() is { } run)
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
    private IRunnable? Take()
    {
        lock (_waiting)
        {
            _idleThreads++;
            var wasWoken = true;
            while (_waiting.Count == 0 && wasWoken) wasWoken = Monitor.Wait(_waiting, _keepAlive);
            _idleThreads--;
            if (_waiting.TryDequeue(out var run)) return run;
            _threads--;
            return null;
        }
    }
}

internal sealed class BlockingDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
    : SharedDispatcherConfigurator(config, prerequisites, static configurator => new BlockingDispatcher(configurator));
