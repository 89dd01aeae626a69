using ActorBroker.Server.Commands;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Unit.Server.Commands;

public sealed class ProgressLineTests
{
    [Fact]
    public void Progress_has_amount_rate_and_remaining_time_and_is_erased_at_the_end()
    {
        var line = "100 records, 2.0 KiB, 10/s, 204 B/s, 25 %, 0:00:30 left";
        Assert.Equal($"\r{line}\r{new string(' ', line.Length)}\r", OutputOf(isTerminal: true));
    }

    [Fact]
    public void Progress_is_not_written_to_a_file() => Assert.Empty(OutputOf(isTerminal: false));

    private static string OutputOf(bool isTerminal)
    {
        var time = new FakeTimeProvider();
        using var error = new StringWriter();
        using (var progress = new ProgressLine(
            new(Stream.Null, Stream.Null, error, InIsTerminal: false, isTerminal) { Time = time }, "records"))
        {
            progress.Done = () => 0.25;
            progress.Set(1, 20); // Too early to be shown.
            time.Advance(TimeSpan.FromSeconds(10));
            progress.Set(100, 2048);
        }
        return error.ToString();
    }
}
