using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Faults;

/// <summary>The additional faults of a seed with <see cref="Features.LyingDisks"/>.</summary>
internal static class StorageFaultPlan
{
    /// <summary>A wrong clock is off by more than this, and a run stays below it, even with all clock jumps.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromDays(3);

    private static readonly DamageKind[] WhileRunning =
    [
        DamageKind.RottenSegment, DamageKind.RottenHeader, DamageKind.RottenSideFile, DamageKind.RottenCheckpoint,
        DamageKind.UnreadableSegment, DamageKind.UnreadableSideFile,
    ];

    private static readonly DamageKind[] OnSeveralReplicas =
    [
        DamageKind.RottenSegment, DamageKind.RottenHeader, DamageKind.UnreadableSegment, DamageKind.TruncatedSegment,
        DamageKind.LostMiddleSegment, DamageKind.WipedPartition,
    ];

    /// <summary>Each kind, and those that destroy the most a second time.</summary>
    private static readonly DamageKind[] Kinds =
    [
        .. Enum.GetValues<DamageKind>(), DamageKind.WipedDirectory, DamageKind.RolledBackDirectory, DamageKind.RottenSegment,
        DamageKind.TruncatedSegment,
    ];

    public static IEnumerable<Fault> Of(Random random, IReadOnlyList<string> brokers, bool hasWrongClock)
    {
        // The first seconds pass without damage, so that the logs have several segments.
        for (var at = 8 + (random.NextDouble() * 12); at < FaultPlan.LastFaultSeconds; at += 2 + (random.NextDouble() * 18))
        {
            string[] all = [.. brokers];
            random.Shuffle(all);
            string[] one = [random.Next(4) switch { 0 => FaultPlan.Controller, 1 => FaultPlan.Leader, _ => all[0] }];
            var seconds = 0.5 + (random.NextDouble() * 8);
            switch (random.Next(20))
            {
                case < 2:
                    yield return new(at, FaultKind.DiskHangs, one, [], seconds * 3);
                    break;
                case < 3:
                    yield return new(at, FaultKind.DiskSlow, random.Next(2) == 0 ? all : one, [], seconds * 3);
                    break;
                case < 6:
                    yield return Damage(at, all[..(2 + random.Next(2))], seconds, Any(OnSeveralReplicas, random), random);
                    break;
                default:
                    var kind = Any(Kinds, random);
                    if (kind is DamageKind.RolledBackDirectory or DamageKind.RolledBackPartition)
                    {
                        one = all[..1];
                        var backup = random.Next(2) == 0 ? FaultKind.Backup : FaultKind.BackupAfterStop;
                        yield return new(at * (0.3 + (random.NextDouble() * 0.65)), backup, one, []);
                    }
                    yield return Damage(at, one, seconds, kind, random);
                    break;
            }
        }
        if (!hasWrongClock) yield break;
        var skew = (Retention + TimeSpan.FromDays(1 + random.Next(30))).TotalSeconds * (random.Next(4) == 0 ? -1 : 1);
        yield return new(5 + (random.NextDouble() * 40), FaultKind.WrongClock, [Any(brokers, random)], [], skew);
    }

    private static Fault Damage(double at, string[] hosts, double seconds, DamageKind kind, Random random)
    {
        var downtime = WhileRunning.Contains(kind) && random.Next(2) == 0
            ? Downtime.None
            : Any([Downtime.CleanStop, Downtime.Crash, Downtime.CrashOfAll, Downtime.PowerCutOfAll], random);
        return new(at, FaultKind.Damage, hosts, [], seconds) { Damage = new(kind, downtime) };
    }

    private static T Any<T>(IReadOnlyList<T> items, Random random) => items[random.Next(items.Count)];
}
