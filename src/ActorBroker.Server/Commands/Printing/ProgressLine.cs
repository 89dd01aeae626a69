namespace ActorBroker.Server.Commands;

/// <summary>Shows amount, rate and remaining time of a long command in one line of standard error, if that is a terminal.</summary>
/// <param name="what">The counted things, such as <c>records</c>.</param>
/// <param name="isShown">False if the same terminal shows something else, such as the records.</param>
internal sealed class ProgressLine(CommandIo io, string what, bool isShown = true) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly bool _isOn = isShown && io.ErrorIsTerminal;
    private readonly long _started = io.Time.GetTimestamp();
    private long _shown = io.Time.GetTimestamp();
    private int _width;

    public long Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Returns the part that is done, from 0 to 1, or null if it is unknown. It is called only when the line is written.</summary>
    public Func<double?>? Done { get; set; }

    public void Add(long bytes) => Set(Count + 1, Bytes + bytes);

    public void Set(long count, long bytes)
    {
        Count = count;
        Bytes = bytes;
        if (!_isOn || io.Time.GetElapsedTime(_shown) < Interval) return;
        _shown = io.Time.GetTimestamp();
        var text = LineAfter(io.Time.GetElapsedTime(_started));
        io.Error.Write("\r" + text.PadRight(_width));
        _width = text.Length;
    }

    public void Dispose() => Erase();

    /// <summary>Removes the line until the next update, so that other output starts in the first column.</summary>
    public void Erase()
    {
        if (_width > 0) io.Error.Write("\r" + new string(' ', _width) + "\r");
        _width = 0;
    }

    /// <summary>Formats a time as hours, minutes and seconds.</summary>
    public static string TextOf(TimeSpan time) =>
        $"{(int)time.TotalHours}:{time.Minutes:D2}:{time.Seconds:D2}";

    private string LineAfter(TimeSpan elapsed)
    {
        var seconds = elapsed.TotalSeconds;
        var text = $"{Count} {what}, {ByteSize.Text(Bytes)}, "
            + $"{(Count > seconds ? $"{(long)(Count / seconds)}/s, " : "")}{ByteSize.Text((long)(Bytes / seconds))}/s";
        // The first rates are too low, because they include the time to connect.
        if (seconds < 2 || Done?.Invoke() is not (> 0 and <= 1 and var done)) return text;
        var left = TimeSpan.FromSeconds(Math.Min(seconds * (1 - done) / done, TimeSpan.FromDays(99).TotalSeconds));
        return $"{text}, {done:P0}, {TextOf(left)} left";
    }
}
