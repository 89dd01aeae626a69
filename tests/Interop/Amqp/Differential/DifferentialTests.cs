using Xunit.Abstractions;

namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>The same methods get the same answers from RabbitMQ's classic queues and from this broker. The sequences avoid the differences
/// that <c>docs/reference/amqp-differences.md</c> lists.</summary>
public sealed class DifferentialTests(AmqpBroker broker, Oracle rabbit, ITestOutputHelper output)
    : IClassFixture<AmqpBroker>, IClassFixture<Oracle>
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(Setting("PATIENCE", 30));
    private static readonly Step[] _mistakes = Mistakes.All(new(0, 1));

    public static TheoryData<int> Seeds { get; } = [.. Enumerable.Range(Setting("FROM", 0), Setting("SEEDS", 30))];

    public static TheoryData<int> MistakeNumbers { get; } = [.. Enumerable.Range(0, _mistakes.Length)];

    [SkippableTheory]
    [MemberData(nameof(Seeds))]
    public void A_random_sequence_gets_the_same_answers(int seed)
    {
        if (Compare(seed, pause: TimeSpan.Zero, _patience / 10) is not { } hurried) return;

        // AMQP can't ask whether a broker is idle. If both brokers are late with the same work, such as a dead letter, they agree too
        // early, and the next step races with that work. So the run that decides pauses after each step.
        output.WriteLine($"Without pauses:\n{hurried}");
        if (Compare(seed, pause: _patience / 200, _patience) is { } story) Assert.Fail($"Seed {seed}:\n{story}");
    }

    [SkippableTheory]
    [MemberData(nameof(MistakeNumbers))]
    public void A_mistake_gets_the_same_error(int number)
    {
        using var comparison = new Comparison(rabbit.Uri, broker.Uri, TimeSpan.Zero, _patience);
        if (comparison.Run([_mistakes[number]]) is { } story) Assert.Fail(story);
    }

    private string? Compare(int seed, TimeSpan pause, TimeSpan patience)
    {
        using var comparison = new Comparison(rabbit.Uri, broker.Uri, pause, patience);
        var prefix = AmqpBroker.NewName("run");
        var sequence = new Sequence(new(seed, prefix), comparison.Rabbit);
        var story = comparison.Run(sequence.All());
        foreach (var step in sequence.Cleanup()) comparison.Send(step);
        return story?.Replace(prefix, "", StringComparison.Ordinal);
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable($"ACTORBROKER_AMQP_{name}") is { } value ? int.Parse(value) : otherwise;
}

/// <summary>The RabbitMQ that all sequences share.</summary>
public sealed class Oracle : IAsyncLifetime
{
    private RabbitServer? _server;

    public Uri Uri => _server?.Uri ?? throw new SkipException(RabbitServer.Missing);

    public async Task InitializeAsync() => _server = RabbitServer.IsInstalled ? await RabbitServer.StartAsync() : null;

    public Task DisposeAsync()
    {
        _server?.Dispose();
        return Task.CompletedTask;
    }
}
