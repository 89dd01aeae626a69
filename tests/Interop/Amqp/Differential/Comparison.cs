using System.Diagnostics;
using System.Text;

namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>Sends each step to both brokers, and observes them until they agree and nothing changes any more.</summary>
/// <param name="timeout">How long the brokers may disagree after a step.</param>
internal sealed class Comparison(Uri rabbit, AmqpBroker ours, TimeSpan timeout) : IDisposable
{
    /// <summary>RabbitMQ's work passes from a channel to a queue, to its dead-letter queue and to another channel. An observation visits
    /// each of these processes, so the work advances by at least one hop, and only the first hop can be invisible.</summary>
    private const int QuietObservations = 2;

    private readonly Session _ours = new(ours.Uri);

    public Session Rabbit { get; } = new(rabbit);

    /// <inheritdoc cref="Session.IgnoresConsumers"/>
    public bool IgnoresConsumers
    {
        init
        {
            Rabbit.IgnoresConsumers = value;
            _ours.IgnoresConsumers = value;
        }
    }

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

    /// <summary>Waits until both brokers are idle, so that the next step does not race with the effects of this one.</summary>
    private (string Expected, string Actual) Settle()
    {
        var started = Stopwatch.GetTimestamp();
        var seen = (Expected: "", Actual: "");
        var quiet = 0;
        while (true)
        {
            var before = seen;
            seen = (Rabbit.Observe(), _ours.Observe());
            if (seen != before || seen.Expected != seen.Actual || Rabbit.AwaitsConfirms) quiet = 0;
            else if (++quiet == QuietObservations) return seen;
            // Our dead letters travel beside the observations, and a target may drop them without a trace.
            else if (ours.HasDeadLettersUnderway()) quiet = 0;
            if (quiet == 0 && Stopwatch.GetElapsedTime(started) > timeout)
                return seen.Expected == seen.Actual ? (seen.Expected, "      The brokers agree, but do not become idle.\n") : seen;
        }
    }
}
