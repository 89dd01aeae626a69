using ActorBroker.Client;
using ActorBroker.Client.Workers;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Client.Workers;

/// <summary>Whatever happens in whatever order: records of a key are processed in order and one at a time, there are not too many workers,
/// and in the end each record is processed, or the failure policy has handled it.</summary>
[Trait("Category", "Property")]
public sealed class KeyQueuesProperties
{
    [Theory]
    [InlineData(1, FailureAction.Retry)]
    [InlineData(2, FailureAction.DeadLetter)]
    [InlineData(5, FailureAction.DeadLetter)]
    [InlineData(3, FailureAction.Skip)]
    [InlineData(100, FailureAction.Retry)]
    public void Each_record_is_finished_in_the_order_of_its_key(int maxKeys, FailureAction action)
    {
        var policy = action switch
        {
            FailureAction.DeadLetter => FailurePolicy.DeadLetter("dead", maxAttempts: 3),
            FailureAction.Skip => FailurePolicy.Skip(maxAttempts: 3),
            _ => FailurePolicy.Retry,
        };
        var events = Arb.From(Gen.ListOf(Gen.Choose(0, 9_999), 300).Select(each => each.ToList()));
        Check.One(Runs.Of(300), Prop.ForAll(events, list =>
        {
            var program = new Program(new()
            {
                MaxKeysAtOnce = maxKeys,
                FailurePolicy = policy,
                MaxWaitingRecords = 20,
                ConfirmTimeout = TimeSpan.FromSeconds(5),
                IdleTimeout = TimeSpan.FromSeconds(3),
                MaxOffsetsAhead = 30,
            });
            foreach (var each in list) program.Happens(each);
            program.Finish();
        }));
    }

    /// <summary>Carries out the steps like the actor, but its workers stop, fail and confirm when the test says so.</summary>
    private sealed class Program(WorkerOptions options)
    {
        private readonly KeyQueues _queues = new(options);
        private readonly List<KeyStep> _inProgress = [];
        private readonly List<KeyQueue> _backingOff = [];
        private readonly HashSet<KeyQueue> _workers = [];
        private readonly List<KeyQueue> _stopping = [];
        private readonly HashSet<int> _paused = [];
        private readonly HashSet<int> _blocked = [];
        private readonly long[] _next = new long[3];
        private readonly Dictionary<(RecordKey? Key, int Partition), long> _finished = [];
        private int _unfinished;

        public void Happens(int what)
        {
            var choice = what / 10;
            switch (what % 10)
            {
                case < 4:
                    Receive(key: choice % 8, partition: choice % 3);
                    break;
                case < 6 when _inProgress.Count > 0:
                    Finish(_inProgress[choice % _inProgress.Count]);
                    break;
                case 6 when _inProgress.Count > 0:
                    var failing = _inProgress[choice % _inProgress.Count];
                    _inProgress.Remove(failing);
                    _queues.Fail(failing, new FormatException());
                    Assert.Null(_queues.Finish(failing));
                    break;
                case 7 when _backingOff.Count > 0:
                    Retry(_backingOff[choice % _backingOff.Count]);
                    break;
                case 8 when _workers.Count > 0:
                    Stop(_workers.ElementAt(choice % _workers.Count));
                    break;
                case 9 when choice % 20 == 0:
                    _queues.Drop(choice % 3, areGapsKept: choice % 40 == 0, _ => _unfinished--);
                    break;
                case 9:
                    _queues.Tick();
                    _inProgress.RemoveAll(s => s.Queue!.Step != s.Number || s.Queue.State != QueueState.Busy);
                    break;
            }
            CarryOut();
        }

        public void Finish()
        {
            while (_inProgress.Count + _backingOff.Count + _stopping.Count > 0)
            {
                if (_stopping.Count > 0) Stop(_stopping[0]);
                else if (_inProgress.Count > 0) Finish(_inProgress[0]);
                else Retry(_backingOff[0]);
                CarryOut();
            }
            Assert.Equal(0, _unfinished);
            _queues.Tick();
            CarryOut();
            Assert.Empty(_paused);
            Assert.Empty(_blocked);
        }

        private void Receive(int key, int partition)
        {
            if (_paused.Contains(partition)) return;
            _queues.Receive(new("t", key == 0 ? null : $"k{key}", null) { Partition = partition, Offset = _next[partition]++ });
            _unfinished++;
        }

        private void Finish(KeyStep step)
        {
            var record = _queues.Finish(step)!;
            var id = (step.Queue!.Key, record.Partition!.Value);
            Assert.True(record.Offset > _finished.GetValueOrDefault(id, -1));
            _finished[id] = record.Offset;
            _inProgress.Remove(step);
            _unfinished--;
        }

        private void Retry(KeyQueue queue)
        {
            _backingOff.Remove(queue);
            _queues.Retry(queue);
        }

        private void Stop(KeyQueue worker)
        {
            _workers.Remove(worker);
            _stopping.Remove(worker);
            _inProgress.RemoveAll(s => s.Queue == worker && s.Kind == StepKind.Process);
            _queues.WorkerStopped(worker, null);
        }

        private void CarryOut()
        {
            while (_queues.TryTake(out var step))
            {
                var queue = step.Queue!;
                switch (step.Kind)
                {
                    case StepKind.Process:
                        Assert.DoesNotContain(queue, _stopping);
                        Assert.False(queue.Failure?.Attempts >= options.FailurePolicy.MaxAttempts);
                        _workers.Add(queue);
                        goto case StepKind.StoreDeadLetter;
                    case StepKind.StoreDeadLetter:
                        Assert.DoesNotContain(_inProgress, s => s.Queue == queue);
                        _inProgress.Add(step);
                        break;
                    case StepKind.Skip:
                        Assert.Equal(FailureAction.Skip, options.FailurePolicy.Action);
                        Assert.Equal(options.FailurePolicy.MaxAttempts, queue.Failure?.Attempts);
                        Finish(step);
                        break;
                    case StepKind.Block:
                        Assert.Contains(step.Partition, _paused);
                        Assert.True(_blocked.Add(step.Partition));
                        break;
                    case StepKind.Unblock:
                        Assert.True(_blocked.Remove(step.Partition));
                        break;
                    case StepKind.BackOff:
                        if (!_backingOff.Contains(queue)) _backingOff.Add(queue);
                        break;
                    case StepKind.StopWorker:
                        Assert.Contains(queue, _workers);
                        _stopping.Add(queue);
                        break;
                    case StepKind.Pause:
                        Assert.True(_paused.Add(step.Partition));
                        break;
                    case StepKind.Resume:
                        Assert.True(_paused.Remove(step.Partition));
                        break;
                }
                Assert.True(_workers.Count <= options.MaxKeysAtOnce);
            }
        }
    }
}
