using System.Collections.Immutable;
using ActorBroker.Appending;
using ActorBroker.Coordinators;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Quotas;
using ActorBroker.Core.Transactions;
using ActorBroker.Leading;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using static ActorBroker.Transactions.TransactionMessages;

namespace ActorBroker.Transactions;

/// <summary><c>/user/broker/transactions</c>: starts a <see cref="TransactionCoordinator"/> for each partition of
/// <c>__transaction_state</c> that this broker leads. Coordinators and leaders of partitions on all brokers find each other by this
/// actor.</summary>
internal sealed class TransactionCoordinators : CoordinatorRunner
{
    private readonly TransactionsEnvironment _environment;
    private readonly TransactionMarkers _markers;

    public static Props Props(
        TransactionsEnvironment environment, LocalReplicas replicas, LocalCoordinators coordinators, TransactionMarkers markers) =>
        Akka.Actor.Props.Create(() => new TransactionCoordinators(environment, replicas, coordinators, markers));

    public TransactionCoordinators(
        TransactionsEnvironment environment, LocalReplicas replicas, LocalCoordinators coordinators, TransactionMarkers markers)
        : base(environment.Self, replicas, coordinators, environment.Log)
    {
        _environment = environment;
        _markers = markers;
        Receive<VerifyPartition>(Verify);
        Receive<WriteMarkers>(write => WriteAsync(write).PipeTo(Sender, Self));
        Receive<HoldCommits>(hold =>
        {
            if (coordinators.TryFind(hold.Partition, out var coordinator)) coordinator.Forward(hold);
            else hold.Refuse(ErrorCode.NotCoordinator, Sender);
        });
        Receive<TransactionCoordinator.CheckTimeouts>(TellAll);
    }

    protected override void PreStart()
    {
        var check = TransactionCoordinator.CheckTimeouts.Instance;
        Timers.StartPeriodicTimer(check, check, _environment.TimeoutCheckInterval);
        base.PreStart();
    }

    protected override Props CoordinatorOf(Leadership leadership) => TransactionCoordinator.Props(leadership, _environment);

    protected override void Updated(MetadataImage before, ImmutableArray<TopicChange> changes) =>
        TellAll(new TransactionCoordinator.MetadataChanged(before, Image));

    private void Verify(VerifyPartition verify)
    {
        var error = Coordinators.Send(
            verify.TransactionalId, verify, Sender, _environment.Self, _environment.Metadata, _environment.BrokerAt);
        if (error is not ErrorCode.None) verify.Refuse(error, Sender);
    }

    private async Task<MarkersWritten> WriteAsync(WriteMarkers write)
    {
        var errors = await Task.WhenAll(write.Partitions.Select(marked => _markers.WriteAsync(
            marked.Partition, marked.LeaderEpoch, write.Producer, write.Commits, write.Request.CoordinatorEpoch.Value, write.EndsEpoch)))
                .ConfigureAwait(false);
        ImmutableArray<TopicPartition> written =
        [
            // InvalidProducerEpoch counts as written, because a newer coordinator has ended the transaction already.
            .. write.Partitions.Where((_, i) => errors[i] is ErrorCode.None or ErrorCode.InvalidProducerEpoch)
                .Select(marked => marked.Partition),
        ];
        return new MarkersWritten(write.Request, written, HasRefused: written.Length < write.Partitions.Length);
    }
}

/// <summary>What all coordinators of transactions of a broker share.</summary>
/// <param name="AppendTimeout">How long a state may wait for the replicas.</param>
/// <param name="LoadBufferBytes">The value of <c>transaction.state.log.load.buffer.size</c>.</param>
/// <param name="TimeoutCheckInterval">The value of <c>transaction.abort.timed.out.transaction.cleanup.interval.ms</c>.</param>
/// <param name="BrokerAt">Returns the <see cref="TransactionCoordinators"/> of a broker, or null if its node is not known.</param>
internal sealed record TransactionsEnvironment(
    BrokerId Self, TransactionSettings Settings, TimeSpan AppendTimeout, int LoadBufferBytes, TimeSpan TimeoutCheckInterval,
    MetadataCache Metadata, LogAppender Appender, Func<BrokerId, ICanTell?> BrokerAt, TimeProvider Time, ILogger Log)
{
    public StatePool Memory { get; init; } = StateBudget.Unlimited()[StateKind.Transactions];
}
