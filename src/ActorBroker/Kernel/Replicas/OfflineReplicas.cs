using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

/// <summary><c>/user/broker/offline</c>: reports to the controller which replicas of this broker are offline because their storage has
/// failed, and which are online again. Also reports faults, log positions and lost records. One request is in flight at a time, with
/// all new reports. It is retried until the controller accepts it.</summary>
internal sealed class OfflineReplicas : ReceiveActor, IWithTimers
{
    /// <summary>A controller that moves to another broker needs some seconds.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Limits the faults and the positions of one report, so that it fits into a message.</summary>
    private const int MaxPerReport = 1000;

    private readonly BrokerId _self;
    private readonly ILogger _log;
    private readonly Dictionary<ReplicaId, ReplicaStorage> _changes = [];
    private readonly List<LostRange> _losses = [];
    private readonly Dictionary<(ReplicaId, ReplicaFaultKind), FaultReport> _faults = [];
    private readonly Dictionary<ReplicaId, PositionReport> _positions = [];
    private IController? _controller;
    private long _brokerEpoch = -1;
    private bool _isInFlight;

    /// <summary>A replica reports that it has gone offline or is online again.</summary>
    public sealed record Changed(ReplicaId Replica, bool IsOffline, bool IsOnlyFull = false);

    /// <summary>A replica reports that it has truncated records that an unclean election lost.</summary>
    public sealed record Lost(LostRange Range);

    private sealed record Answered(ControllerCommand.ReportReplicas Report, ErrorCode Error);

    private sealed record NotAnswered(ControllerCommand.ReportReplicas Report, Exception Cause);

    private sealed record Retry;

    public static Props Props(BrokerId self, ILogger log) => Akka.Actor.Props.Create(() => new OfflineReplicas(self, log));

    public OfflineReplicas(BrokerId self, ILogger log)
    {
        _self = self;
        _log = log;
        Receive<AlterPartitionManager.Use>(use => _controller = use.Controller);
        Receive<MetadataImage>(image => _brokerEpoch = image.Brokers.GetValueOrDefault(_self)?.Epoch ?? -1);
        Receive<Changed>(changed =>
            _changes[changed.Replica] = new(changed.Replica.Topic, changed.Replica.Partition, changed.IsOffline, changed.IsOnlyFull));
        Receive<FaultReport>(report => _faults[KeyOf(report)] = report);
        Receive<PositionReport>(report => _positions[KeyOf(report)] = report);
        Receive<Lost>(lost => _losses.Add(lost.Range));
        Receive<Answered>(answered =>
        {
            _isInFlight = false;
            if (answered.Error == ErrorCode.None) return;
            Log.ReportRefused(_log, answered.Error, answered.Report.Replicas.Length);
            RetryLater(answered.Report);
        });
        Receive<NotAnswered>(failed =>
        {
            _isInFlight = false;
            Log.ReportNotAnswered(_log, failed.Cause.Message, failed.Report.Replicas.Length);
            RetryLater(failed.Report);
        });
        Receive<Retry>(_ => { }); // SendIfReady runs after each message.
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override bool AroundReceive(Receive receive, object message)
    {
        var isHandled = base.AroundReceive(receive, message);
        SendIfReady();
        return isHandled;
    }

    private void RetryLater(ControllerCommand.ReportReplicas report)
    {
        _losses.InsertRange(0, report.Losses);
        // A newer change of the same replica stays.
        foreach (var replica in report.Replicas) _changes.TryAdd(new ReplicaId(replica.Topic, replica.Partition), replica);
        foreach (var faults in report.Faults) _faults.TryAdd(KeyOf(faults), faults);
        foreach (var position in report.Positions) _positions.TryAdd(KeyOf(position), position);
        Timers.StartSingleTimer(new Retry(), new Retry(), RetryDelay);
    }

    private void SendIfReady()
    {
        if (_isInFlight || _controller is null || _brokerEpoch < 0) return;
        if (_changes.Count + _losses.Count + _faults.Count + _positions.Count == 0) return;
        if (Timers.IsTimerActive(new Retry())) return;
        _isInFlight = true;
        var report = new ControllerCommand.ReportReplicas(_self, _brokerEpoch, [.. _changes.Values], [.. _losses])
        {
            Faults = Take(_faults),
            Positions = Take(_positions),
        };
        _changes.Clear();
        _losses.Clear();
        _controller.AskAsync<ControllerCommand.ReportReplicas.Answer>(report, AnswerTimeout).PipeTo(
            Self, success: answer => new Answered(report, answer.Error), failure: cause => new NotAnswered(report, cause));
    }

    private static ImmutableArray<T> Take<TKey, T>(Dictionary<TKey, T> waiting)
        where TKey : notnull
    {
        var taken = waiting.Take(MaxPerReport).ToList();
        foreach (var (key, _) in taken) waiting.Remove(key);
        return [.. taken.Select(entry => entry.Value)];
    }

    private static (ReplicaId, ReplicaFaultKind) KeyOf(FaultReport report) => (new(report.Topic, report.Partition), report.Kinds);

    private static ReplicaId KeyOf(PositionReport report) => new(report.Topic, report.Partition);
}
