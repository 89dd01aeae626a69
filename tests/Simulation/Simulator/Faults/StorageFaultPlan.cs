using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Faults;

/// <summary>The additional faults of a seed with <see cref="Features.LyingDisks"/>.</summary>
internal static class StorageFaultPlan
{
    /// <summary>A wrong clock is off by more than this, and a run stays below it, even with all clock jumps.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromDays(3);

    /// <summary>A disk does these at any time. The others come from a file system check or from an operator, while the broker is
    /// down.</summary>
    private static readonly DamageKind[] WhileRunning =
    [
        DamageKind.FlippedBit, DamageKind.FlippedHeaderBit, DamageKind.OverwrittenRange, DamageKind.ZeroedPage, DamageKind.LostWrite,
        DamageKind.MisdirectedWrite, DamageKind.UnreadableRange,
    ];

    /// <summary>Each kind, and those that change a file in place a second time.</summary>
    private static readonly DamageKind[] Kinds = [.. Enum.GetValues<DamageKind>(), .. WhileRunning, DamageKind.TruncatedFile];

    private static readonly DamageKind[] WithinFolder =
        Array.FindAll(Kinds, kind => kind is not (DamageKind.WipedDirectory or DamageKind.RolledBackDirectory));

    private static readonly DamagedFiles[] Files =
    [
        .. Enum.GetValues<DamagedFiles>(), DamagedFiles.Segments, DamagedFiles.Segments, DamagedFiles.LastSegment, DamagedFiles.SideFiles,
    ];

    public static IEnumerable<Fault> Of(Random random, IReadOnlyList<string> brokers, bool hasWrongClock)
    {
        var place = random.Next();
        // The first seconds pass without damage, so that the logs have several segments.
        for (var at = 8 + (random.NextDouble() * 12); at < FaultPlan.LastFaultSeconds; at += 1 + (random.NextDouble() * 18))
        {
            string[] all = [.. brokers];
            random.Shuffle(all);
            string[] one = [random.Next(4) switch { 0 => FaultPlan.Controller, 1 => FaultPlan.Leader, _ => all[0] }];
            var seconds = 0.5 + (random.NextDouble() * 8);
            // Some damage hits a partition again while it may still be under repair.
            if (random.Next(3) > 0) place = random.Next();
            var faults = random.Next(20) switch
            {
                < 2 => [new(at, FaultKind.DiskHangs, one, [], seconds * 3)],
                < 3 => [new(at, FaultKind.DiskSlow, random.Next(2) == 0 ? all : one, [], seconds * 3)],
                < 7 => Damages(new(at, FaultKind.Damage, all, [], seconds), place, brokers, random),
                < 10 => Damages(new(at, FaultKind.Damage, all[..2], [], seconds), place, brokers, random),
                _ => Damages(new(at, FaultKind.Damage, one, [], seconds), place, brokers, random),
            };
            foreach (var fault in faults) yield return fault;
        }
        if (!hasWrongClock) yield break;
        var skew = (Retention + TimeSpan.FromDays(1 + random.Next(30))).TotalSeconds * (random.Next(4) == 0 ? -1 : 1);
        yield return new(5 + (random.NextDouble() * 40), FaultKind.WrongClock, [Any(brokers, random)], [], skew);
    }

    /// <summary>Returns up to three kinds of damage to one folder in one downtime, after the backups that they need.</summary>
    private static IEnumerable<Fault> Damages(Fault fault, int place, IReadOnlyList<string> brokers, Random random)
    {
        // Several data directories take a majority of the journals with them, which usually ends the run. So that is less frequent.
        var choices = fault.Hosts.Count > 1 && random.Next(4) > 0 ? WithinFolder : Kinds;
        var kinds = random.GetItems(choices, random.Next(4) == 0 ? 2 + random.Next(2) : 1);
        var downtime = kinds.All(WhileRunning.Contains) && random.Next(2) == 0
            ? Downtime.None
            : Any([Downtime.CleanStop, Downtime.Crash, Downtime.CrashOfAll, Downtime.PowerCutOfAll], random);
        if (kinds.Any(kind => kind is DamageKind.RolledBackFile or DamageKind.RolledBackPartition or DamageKind.RolledBackDirectory))
        {
            // The controller or the leader may be another broker at the time of the backup.
            if (fault.Hosts.Count == 1) fault = fault with { Hosts = [Any(brokers, random)] };
            var backup = random.Next(2) == 0 ? FaultKind.Backup : FaultKind.BackupAfterStop;
            yield return new(fault.AtSeconds * (0.3 + (random.NextDouble() * 0.69)), backup, fault.Hosts, []);
        }
        foreach (var kind in kinds)
        {
            var files = kind == DamageKind.FlippedHeaderBit ? DamagedFiles.Segments : Any(Files, random);
            var hitsSameBatch = fault.Hosts.Count > 1 && files == DamagedFiles.Segments && random.Next(2) == 0;
            yield return fault with { Damage = new(kind, downtime) { Files = files, Place = place, HitsSameBatch = hitsSameBatch } };
        }
    }

    private static T Any<T>(IReadOnlyList<T> items, Random random) => items[random.Next(items.Count)];
}
