using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using FsCheck;
using FsCheck.Fluent;
using static ActorBroker.Core.Queues.QueueMessage;

namespace ActorBroker.Tests.Unit.Core.Queues;

public sealed class AdmissionsTests
{
    private readonly Dictionary<QueueAddress, QueueResponse> _answers = [];

    /// <summary>Publishers ask, append and release in any order, while a consumer takes messages.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void The_queue_never_exceeds_its_limits_and_rejects_only_what_does_not_fit() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var settings = new QueueSettings(MaxLength: random.Next(-1, 10), RejectsPublish: true) { MaxBytes = random.Next(-1, 60) };
            var stored = new Queue<int>();
            Dictionary<QueueAddress, int[]> asking = [];
            Dictionary<QueueAddress, int[]> admitted = [];
            var admissions = new Admissions(settings, Answered);
            for (var step = 0; step < 300; step++)
            {
                var client = Client(random.Next(5));
                if (random.Next(4) == 0) stored.TryDequeue(out _);
                else if (admitted.Remove(client, out var sizes) && sizes.Length > 0)
                {
                    Array.ForEach(sizes, stored.Enqueue);
                    admitted.Add(client, []);
                }
                else if (sizes is not null) admissions.Release(client);
                else if (asking.TryAdd(client, [.. Enumerable.Range(0, random.Next(1, 6)).Select(_ => random.Next(20))]))
                    admissions.Add(client, Admit(asking[client]));
                admissions.Decide(Length(), TimeSpan.Zero);
                Assert.False(Length().Exceeds(settings));
                Assert.True(asking.Count == 0 || admitted.Count > 0);
            }

            QueueLength Length() => new(stored.Count, stored.Sum());

            void Answered(QueueAddress client, QueueMessage message)
            {
                var answer = ((Answer)message).Result;
                Assert.True(asking.Remove(client, out var sizes));
                Assert.InRange(answer.Deferred, 0, sizes.Length - 1);
                if (answer.Messages > 0) admitted.Add(client, sizes[..(int)answer.Messages]);
                var rejected = sizes[(int)answer.Messages..^answer.Deferred];
                Assert.All(rejected, size => Assert.True(Length().Plus(new(1, size)).Exceeds(settings)));
            }
        }).Check(Runs.Of(200));

    [Fact]
    public void A_reservation_whose_release_is_lost_ends_after_the_timeout()
    {
        var admissions = new Admissions(new(MaxLength: 1, RejectsPublish: true), (to, answer) => _answers[to] = ((Answer)answer).Result);
        admissions.Add(Client(1), Admit([0]));
        admissions.Add(Client(2), Admit([0]));
        admissions.Decide(default, TimeSpan.Zero);
        Assert.Equal([Client(1)], _answers.Keys);

        Assert.Equal([Client(1)], admissions.TakeOverdue(admissions.NextDeadline!.Value));
        admissions.Release(Client(1));
        admissions.Decide(default, Admissions.Timeout);

        Assert.Equal(1, _answers[Client(2)].Messages);
    }

    private static QueueAddress Client(int number) => new(new(number), default);

    private static Request Admit(int[] sizes) => new(1, QueueOperation.Admit) { BodyBytes = sizes };
}
