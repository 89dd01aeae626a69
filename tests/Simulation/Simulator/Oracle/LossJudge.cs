using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Judges what the cluster loses and reports in one partition. Each verdict is the violation, or null.</summary>
/// <remarks>The verdicts rely on a recent <see cref="CopyCensus"/>.</remarks>
internal sealed class LossJudge(PartitionLedger ledger)
{
    /// <summary>The losses that the controller has recorded, each with the last leader epoch in which it was still listed.</summary>
    private readonly Dictionary<DataLoss, Epoch> _reports = [];

    /// <summary>The revoked batches that the controller must report.</summary>
    private readonly List<WrittenBatch> _owed = [];

    /// <summary>The revoked batches in whose place a rolled-back leader has the records that it had truncated.</summary>
    private readonly HashSet<WrittenBatch> _masked = [];

    /// <summary>The replicas that the controller relied on before each leader epoch.</summary>
    private readonly Dictionary<Epoch, BrokerId[]> _eligibleBefore = [];

    private PartitionImage? _image;

    /// <summary>True if the run's configs or its operator ask for unclean elections.</summary>
    public bool AllowsUncleanElections { get; init; }

    /// <summary>The number of revoked batches whose loss no broker could know.</summary>
    public int UnknowableLosses { get; private set; }

    /// <summary>Judges the partition's next state in the metadata.</summary>
    public string? Changes(PartitionImage image)
    {
        var before = _image ?? image;
        _image = image;
        _eligibleBefore.TryAdd(image.LeaderEpoch, [.. before.Isr, .. before.Elr, .. before.LastKnownElr]);
        foreach (var fault in image.Health.Faults.Where(fault => fault is { Kind: ReplicaFaultKind.Unrepairable, IsAccepted: true }))
            if (!before.Health.Faults.Contains(fault)) ledger.GiveUp(fault.From, EndOf(fault.To));
        if (image.LossEpoch != before.LossEpoch && image.Health.HasLoss) ledger.LossReportedIn = image.LossEpoch;
        foreach (var loss in image.Health.Losses) _reports[loss] = image.LeaderEpoch;
        return image.Health.Losses.Except(before.Health.Losses)
            .Select(loss => Objection(loss, image) is { } why ? $"the controller reports {loss} in {ledger.Partition}, but {why}" : null)
            .FirstOrDefault(violation => violation is not null);
    }

    /// <summary>Judges a leader whose log lacks the committed batches from an offset on, and revokes them.</summary>
    public string? Rewinds(BrokerId leader, Epoch epoch, Offset end)
    {
        string? violation = null;
        foreach (var batch in ledger.Committed.Where(batch => batch.Header.NextOffset > end))
        {
            if (IsForgotten(batch, epoch)) UnknowableLosses++;
            else if (!IsGone(batch) && !IsUnclean(batch))
                violation ??= $"broker {leader} leads {ledger.Partition} in epoch {epoch} without {batch}, although {batch.Copies}";
            else if (ledger.Needed(batch).Any()) _owed.Add(batch);
            if (ledger.All.Any(rival => rival.State != BatchState.Committed && rival.Copies.Accidental.Contains(leader)
                && rival.Overlaps(batch.Header.BaseOffset, batch.Header.NextOffset)))
                _masked.Add(batch);
        }
        ledger.HasUnknowableLoss = UnknowableLosses > 0;
        ledger.Rewind(end, epoch);
        return violation;
    }

    /// <summary>Returns why an operator must not accept a fault, or null if its records are really lost.</summary>
    public string? Objection(DescribeHealthResponse.Fault fault)
    {
        var batches = ledger.All.Where(batch => batch.Overlaps(fault.From, EndOf(fault.To))).ToList();
        if ((ReplicaFaultKind)fault.Kind == ReplicaFaultKind.Diverged)
            return batches.Exists(batch => batch.State == BatchState.Revoked) ? null : "no committed record was lost there";
        if (batches.Find(batch => batch.State == BatchState.Committed && !IsGone(batch)) is { } intact)
            return $"for {intact}, {intact.Copies}";
        return batches.Exists(batch => batch.Copies.LostBy.Count > 0 || batch.IsGivenUp) || ledger.Cleanup != Cleanup.Nothing
            ? null
            : "no fault has hit these offsets";
    }

    /// <summary>Returns whether an allowed unclean election has ended a leader epoch.</summary>
    public bool HasEndedUncleanly(Epoch epoch) => AllowsUncleanElections && epoch < _image?.UncleanEpoch;

    /// <summary>Judges the reports at the end of a run.</summary>
    public string? Unreported() => _owed.Where(batch => batch.State == BatchState.Revoked && !IsReported(batch))
        .Select(batch => $"{ledger.Partition} has lost {batch}, but the controller has reported only [{string.Join(", ", _reports.Keys)}]")
        .FirstOrDefault();

    /// <summary>A report has no end if it is unknown.</summary>
    private static Offset EndOf(Offset to) => to.IsNone ? new(long.MaxValue) : to;

    private string? Objection(DataLoss loss, PartitionImage image)
    {
        if (loss.Cause == DataLossCause.UncleanElection)
            return AllowsUncleanElections ? null : "nobody has allowed an unclean election";
        var batches = ledger.All.Where(batch => batch.Overlaps(loss.From, EndOf(loss.To))).ToList();
        if (batches.Find(IsAvailable) is { } intact) return $"for {intact}, {intact.Copies}";
        if (!loss.To.IsNone)
            return batches.Exists(batch => batch.Copies.LostBy.Count > 0 || batch.State == BatchState.Revoked)
                ? null
                : "no fault has hit these offsets";
        // The end of the log is unknowable only if every replica that the controller relies on has been damaged.
        return _eligibleBefore[image.LeaderEpoch].Except(ledger.Damaged).ToList() is [var undamaged, ..]
            ? $"broker {undamaged} was eligible and knows where the log ends"
            : null;

        bool IsAvailable(WrittenBatch batch) =>
            batch.State == BatchState.Committed && !IsGone(batch) && !IsForgotten(batch, image.LeaderEpoch) && !IsUnclean(batch);
    }

    private bool IsGone(WrittenBatch batch) => batch.Copies.IsDestroyed || batch.IsGivenUp || ledger.IsDeleted(batch)
        || (batch.Copies.Holders.Count == 0 && !ledger.Needed(batch).Any());

    /// <summary>A replica that has lost every trace of a batch looks as if it had never received it. If no other eligible replica has a
    /// copy, nothing shows that the batch was committed.</summary>
    private bool IsForgotten(WrittenBatch batch, Epoch election) =>
        (batch.Copies.IsUnrecorded || batch.Copies.LostBy.Overlaps(ledger.Forgetful))
        && !batch.Copies.Holders.Overlaps(_eligibleBefore.GetValueOrDefault(election, []))
        && (batch.Copies.Holders.Count > 0 || batch.Copies.IsDestroyed);

    private bool IsUnclean(WrittenBatch batch) => HasEndedUncleanly(batch.CommittedIn);

    /// <summary>A report begins at the new leader's end. If the others have lost all files, or the leader is rolled back, only a replica
    /// that still has the batch can show that the leader has other records in its place.</summary>
    private bool IsReported(WrittenBatch batch) => _reports.Any(report => report.Value > batch.CommittedIn
        && (report.Key.From <= ledger.StartOf(batch) || (batch.Copies.IsDestroyed && (report.Key.To.IsNone || _masked.Contains(batch))))
        && batch.Header.NextOffset <= EndOf(report.Key.To));
}
