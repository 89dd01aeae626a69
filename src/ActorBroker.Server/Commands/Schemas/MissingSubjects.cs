using ActorBroker.Client;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary>Settings and sinks may name a subject before its first version exists, so a misspelled name is only worth a warning.</summary>
internal static class MissingSubjects
{
    /// <summary>Doesn't fail for registry errors, because the command's own work has already succeeded.</summary>
    public static async Task WarnAsync(CommandIo io, RegistryClient registry, string subject, CancellationToken cancellation)
    {
        try
        {
            if (!await registry.HasSubjectAsync(subject, cancellation))
                io.Warn($"Subject '{subject}' does not exist. Check its name with 'actorbroker schemas list'.");
        }
        catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
        {
            io.Warn($"Could not check whether subject '{subject}' exists. {e.Message}");
        }
    }
}
