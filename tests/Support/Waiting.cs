using System.Runtime.CompilerServices;

namespace ActorBroker.Tests.Support;

/// <summary>Waits for a condition without an event to wait for.</summary>
internal static class Waiting
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <exception cref="TimeoutException">The condition stayed false; the message has its text.</exception>
    public static Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "") =>
        UntilAsync(condition, () => $"Still false: {text}");

    /// <param name="failure">Describes why the condition is still false.</param>
    /// <exception cref="TimeoutException">The condition stayed false.</exception>
    public static Task UntilAsync(Func<bool> condition, Func<string> failure) =>
        UntilAsync(() => Task.FromResult(condition()), failure);

    /// <exception cref="TimeoutException">The condition stayed false; the message has its text.</exception>
    public static Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string text = "") =>
        UntilAsync(condition, () => $"Still false: {text}");

    private static async Task UntilAsync(Func<Task<bool>> condition, Func<string> failure)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (!await condition())
        {
            var waited = TimeProvider.System.GetElapsedTime(start);
            if (waited > Limit) throw new TimeoutException(failure());
            // Some conditions search whole logs, and would take the processor from the brokers that they wait for.
            await Task.Delay((int)Math.Clamp(waited.TotalMilliseconds / 20, 5, 100));
        }
    }
}
