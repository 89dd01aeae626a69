using System.Collections.Concurrent;
using ActorBroker.Threads;
using Akka.Dispatch;

namespace ActorBroker.Tests.Actors.Threads;

public sealed class BlockingDispatcherTests() : Akka.TestKit.Xunit2.TestKit($$"""
    disk {
      type = "{{typeof(BlockingDispatcherConfigurator).AssemblyQualifiedName}}"
      max-threads = {{Threads}}
      keep-alive-time = 10s
    }
    brief {
      type = "{{typeof(BlockingDispatcherConfigurator).AssemblyQualifiedName}}"
      max-threads = 1
      keep-alive-time = 1ms
    }
    """)
{
    private static readonly int Threads = (2 * Environment.ProcessorCount) + 2;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private MessageDispatcher Disk => Sys.Dispatchers.Lookup("disk");

    /// <summary>Akka's <c>ForkJoinDispatcher</c> fails this test.</summary>
    [Fact]
    public void Work_does_not_wait_behind_blocked_work_while_a_thread_is_idle()
    {
        for (var round = 0; round < 200; round++)
        {
            var started = new CountdownEvent(Threads);
            for (var i = 0; i < Threads; i++)
                Disk.Schedule(() =>
                {
                    started.Signal();
                    started.Wait(MaxWait);
                });
            Assert.True(started.Wait(MaxWait), $"{started.CurrentCount} pieces of work have no thread.");
        }
    }

    [Fact]
    public void Work_waits_while_the_limit_of_threads_is_busy()
    {
        var started = new CountdownEvent(Threads);
        var mayEnd = new ManualResetEventSlim();
        var ended = new CountdownEvent(3 * Threads);
        var threads = new ConcurrentDictionary<Thread, bool>();
        for (var i = 0; i < ended.InitialCount; i++)
            Disk.Schedule(() =>
            {
                if (threads.TryAdd(Thread.CurrentThread, true)) started.Signal();
                mayEnd.Wait(MaxWait);
                ended.Signal();
            });
        Assert.True(started.Wait(MaxWait));
        mayEnd.Set();
        Assert.True(ended.Wait(MaxWait));
        Assert.Equal(Threads, threads.Count);
    }

    [Fact]
    public async Task Idle_threads_end_and_start_again_with_the_next_work()
    {
        for (var round = 0; round < 3; round++)
        {
            var thread = new TaskCompletionSource<Thread>(TaskCreationOptions.RunContinuationsAsynchronously);
            Sys.Dispatchers.Lookup("brief").Schedule(() => thread.SetResult(Thread.CurrentThread));
            Assert.True((await thread.Task.WaitAsync(MaxWait)).Join(MaxWait));
        }
    }

    [Fact]
    public void An_exception_is_logged_and_does_not_end_the_process() =>
        EventFilter.Exception<IOException>().ExpectOne(MaxWait, () => Disk.Schedule(static () => throw new IOException("a bug")));
}
