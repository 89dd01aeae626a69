namespace ActorBroker.Server.Commands;

/// <summary>Formats a count with a regular noun: <c>1 record</c>, <c>2 records</c>.</summary>
internal static class Plural
{
    public static string Of(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";
}
