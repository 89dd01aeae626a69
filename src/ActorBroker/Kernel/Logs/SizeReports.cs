using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary><c>/user/broker/sizes</c>, with <c>auto.replica.rebalance.enable</c>: sends the sizes of the partitions that this broker
/// leads to the controller. It does so twice between two checks of the balance, so that a new controller has them at its first
/// check.</summary>
internal sealed class SizeReports : ReceiveActor, IWithTimers
{
    /// <summary>The size of a message between brokers is limited.</summary>
    private const int PartitionsPerReport = 4000;

    private readonly TimeSpan _interval;
    private IController? _controller;

    private sealed record Tick;

    public static Props Props(BrokerId self, DataDirectories directories, MetadataCache metadata, BalancePolicy policy, ILogger log) =>
        Akka.Actor.Props.Create(() => new SizeReports(self, directories, metadata, policy, log));

    public SizeReports(BrokerId self, DataDirectories directories, MetadataCache metadata, BalancePolicy policy, ILogger log)
    {
        _interval = policy.Interval / 2;
        Receive<AlterPartitionManager.Use>(use => _controller = use.Controller);
        Receive<Tick>(_ =>
        {
            var image = metadata.Current;
            // The order is always the same, so that a simulation can be replayed.
            var led = directories.Healthy.SelectMany(d => d.Logs).Where(l => image.Partition(l.Partition)?.Leader == self)
                .OrderBy(l => l.Partition.Topic, StringComparer.Ordinal).ThenBy(l => l.Partition.Partition)
                .Select(l => new PartitionSize(l.TopicId, l.Partition.Partition, l.SizeBytes));
            foreach (var sizes in led.Chunk(PartitionsPerReport))
                _controller?.AskAsync(new ControllerCommand.ReportSizes([.. sizes]), _interval).PipeTo(Self);
        });
        Receive<ControllerCommand.ReportSizes.Answer>(answer =>
        {
            if (answer.Result.Message is { } refusal) Log.SizesNotReported(log, refusal);
        });
        Receive<Status.Failure>(failed => Log.SizesNotReported(log, failed.Cause.Message));
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => Timers.StartPeriodicTimer(new Tick(), new Tick(), _interval);
}
