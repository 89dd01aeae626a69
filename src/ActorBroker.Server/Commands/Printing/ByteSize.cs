namespace ActorBroker.Server.Commands;

/// <summary>Sizes for people, such as <c>1.2 GiB</c>. Programs get the exact number with <c>--json</c>.</summary>
internal static class ByteSize
{
    private static readonly string[] Units = ["KiB", "MiB", "GiB", "TiB", "PiB"];

    public static string Text(long bytes)
    {
        if (bytes < 1024) return $"{bytes} B";
        var size = bytes / 1024d;
        var unit = 0;
        // With one decimal, 1023.95 would be 1024.0.
        for (; size >= 1023.95 && unit < Units.Length - 1; unit++) size /= 1024;
        return $"{size:F1} {Units[unit]}";
    }
}
