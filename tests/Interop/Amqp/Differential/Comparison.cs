using System.Diagnostics;
using System.Text;

namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>Sends each step to both brokers, and observes them until they agree and nothing changes any more.</summary>
/// <param name="pause">How long the observations must stay the same before the next step.</param>
/// <param name="patience">How long the brokers may disagree after a step.</param>
internal sealed class Comparison(Uri rabbit, Uri ours, TimeSpan pause, TimeSpan patience) : IDisposable
{
    private readonly Session _ours = new(ours);

    public Session Rabbit { get; } = new(rabbit);

    /// <returns>The steps and answers up to the first difference, or null if there is none.</returns>
    public string? Run(IEnumerable<Step> steps)
    {
        var story = new StringBuilder();
        foreach (var step in steps)
        {
            story.AppendLine(step.ToString());
            try
            {
                Send(step);
                var (expected, actual) = Settle();
                if (expected != actual) return $"{story}   RabbitMQ:\n{expected}   ActorBroker:\n{actual}";
                story.Append(expected);
            }
            catch (IOException e)
            {
                throw new IOException($"A broker did not answer the last of these steps:\n{story}", e);
            }
        }
        return null;
    }

    public void Send(Step step)
    {
        Rabbit.Run(step);
        _ours.Run(step);
    }

    public void Dispose()
    {
        Rabbit.Dispose();
        _ours.Dispose();
    }

    private (string Expected, string Actual) Settle()
    {
        var (started, seen) = (Stopwatch.GetTimestamp(), (Expected: "", Actual: ""));
        var changedAt = TimeSpan.Zero;
        while (true)
        {
            var (before, waited) = (seen, Stopwatch.GetElapsedTime(started));
            seen = (Rabbit.Observe(), _ours.Observe());
            var agree = seen.Expected == seen.Actual && !Rabbit.AwaitsConfirms;
            if (seen != before) changedAt = Stopwatch.GetElapsedTime(started);
            else if (agree ? waited - changedAt >= pause : waited > patience) return seen;
        }
    }
}
