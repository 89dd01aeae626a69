using System.CommandLine;
using ActorBroker.Client;

namespace ActorBroker.Server.Commands;

/// <summary><c>mirror verify</c> compares the mirrored topics with their source.</summary>
internal static class MirrorVerifyCommand
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "verify", "Compare every copied batch with the source; exits with code 1 if any differ");
        var name = MirrorCommands.NameOf(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var result = await new AdminClient(client).VerifyMirrorAsync(name.Value, cancellation);
            if (result.Partitions.Count == 0) throw new InvalidDataException($"Mirror '{name.Value}' has no topics to verify yet");
            if (output.IsJson) output.Json(new { mirror = name.Value, result.IsMatch, result.Partitions });
            else Print(result, output);
            return result.IsMatch ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private static void Print(MirrorVerification result, Output output)
    {
        var partitions = result.Partitions;
        output.Table(
            ["TOPIC", "PARTITION", "RESULT", "IDENTICAL-BATCHES", "COMPACTED-BATCHES", "SOURCE-AHEAD"],
            partitions.Select(object?[] (p) =>
            [
                p.Topic, p.Partition, p.Difference is null ? "match" : "different", p.IdenticalBatches, p.CompactedBatches, p.SourceAhead,
            ]));
        output.Line("");
        foreach (var p in partitions.Where(each => each.Difference is not null))
            output.Line($"Partition '{p.Topic}-{p.Partition}' differs from its source: {p.Difference}");
        if (!result.IsMatch) return;

        output.Line($"No differences in {Plural.Of(partitions.Count, "partition")}. Identical batches: "
            + $"{partitions.Sum(p => p.IdenticalBatches)}. Batches changed by compaction: {partitions.Sum(p => p.CompactedBatches)}.");
        if (partitions.Sum(p => p.SourceAhead ?? 0) is > 0 and var ahead)
            output.Line($"The source is {Plural.Of(ahead, "offset")} ahead of the compared range.");
    }
}
