using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>Prints the result of each partition, and returns the exit code.</summary>
internal static class PartitionOutcomes
{
    /// <param name="done">The text for a partition without an error.</param>
    /// <param name="harmless">An error that does not change the exit code, because it means that there was nothing to do.</param>
    public static int Write(
        Output output, IReadOnlyCollection<PartitionOutcome> outcomes, string done, ErrorCode harmless = ErrorCode.None)
    {
        foreach (var (partition, error, message) in outcomes)
            output.Result(
                new { topic = partition.Topic, partition = partition.Partition, error = ErrorTexts.NameOf(error), message },
                error == ErrorCode.None
                    ? $"{partition}: {done}"
                    : $"{partition}: {ErrorTexts.NameOf(error)}: {message ?? ErrorTexts.SentenceOf(error)}");
        return outcomes.All(o => o.Error == ErrorCode.None || o.Error == harmless) ? ExitCode.Ok : ExitCode.Failed;
    }
}
