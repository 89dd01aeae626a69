using System.Buffers;
using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Protocol.Records;
using ActorBroker.Streams;
using ActorBroker.TestKit;

namespace ActorBroker.Tests.Unit.Streams;

/// <summary>State that loses data is rejected, and steps accept the serializers that the rest of the client does.</summary>
public sealed class StateSerializationTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private interface IEvent;

    [Fact]
    public void State_that_does_not_survive_a_round_trip_stops_the_step_whatever_the_failure_policy()
    {
        Rejected(new HashSet<string>(StringComparer.OrdinalIgnoreCase), "'$' loses its comparer");
        Rejected(new Box<Dictionary<string, int>>(new(StringComparer.OrdinalIgnoreCase)), "'$.Content' loses its comparer");
        Rejected(new[] { new SortedSet<int>(Comparer<int>.Create((a, b) => b - a)) }, "'$[]' loses its comparer");
        Rejected(ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase), "loses its comparer");
        Rejected(new Box<object>(1), "has the type Int32");
        Rejected(new Box<double>(1.5), "'$.Content' has a different value", new Truncating());

        static void Rejected<T>(T state, string reason, ISerializer<T>? serializer = null) =>
            Assert.Contains(reason, Assert.Throws<TopologyException>(() => Store(state, serializer)).Message);
    }

    [Fact]
    public void Ordinary_state_is_accepted()
    {
        Store(new HashSet<string>(StringComparer.Ordinal) { "b", "a" });
        Store(new Box<IReadOnlyList<Box<DateTime>>>([new(DateTime.UtcNow)]));
        Store(new SortedDictionary<int, (string, decimal?)> { [1] = ("a", null), [2] = ("b", 1.50m) });
        Store(new Box<Uri>(new("https://example.org/")));
        Store(ImmutableArray.Create(1, 2));
        Store(new byte[] { 1, 2 });
    }

    [Fact]
    public void Inputs_state_results_and_joins_work_with_a_serializer_that_waits_and_uses_headers()
    {
        var events = new MessageTypes<IEvent>().With<Paid>("paid", new Yielding<Paid>()).With<Refunded>("refunded");
        var topology = new Topology("shop");
        var payments = topology.Stream("payments", events);
        var clicks = topology.Stream<int>("clicks");
        var latest = payments.Repartition("by-key").Repartition("all", _ => "all")
            .Aggregate<IEvent, IEvent>("latest", () => new Paid(0), (last, next) => last is Refunded ? last : next, events);
        var rows = clicks.JoinTable("rows", latest, (_, row) => row, events);
        var pairs = clicks.Join("pairs", latest, Minute, Minute, (_, near) => near, events);
        var test = new TestTopology(topology);
        foreach (var each in (IEvent[])[new Paid(1), new Refunded(2), new Paid(3)]) test.Send(payments, "ada", each);
        test.Send(clicks, "all", 1);
        Assert.Equal(new Refunded(2), test.Ask(latest, "all"));
        Assert.Equal(new Refunded(2), Assert.Single(test.Read(rows)).Value);
        Assert.Equal([new Paid(1), new Refunded(2), new Refunded(2)], test.Read(pairs).Select(pair => pair.Value));
    }

    private static void Store<T>(T state, ISerializer<T>? serializer = null)
    {
        var topology = new Topology("shop");
        var orders = topology.Stream<int>("orders");
        orders.Process<T, int>("step", (key, _) => key.Set(state), stateSerializer: serializer);
        var policy = FailurePolicy.DeadLetter(topology.DeadLetterTopic);
        var test = new TestTopology(topology, configure: options => options with { FailurePolicy = policy });
        test.Send(orders, "ada", 1);
        Assert.Empty(test.DeadLetters);
    }

    private sealed record Box<T>(T Content);

    private sealed record Paid(int Amount) : IEvent;

    private sealed record Refunded(int Amount) : IEvent;

    private sealed class Truncating : ISerializer<Box<double>>
    {
        public void Serialize(Box<double> value, IBufferWriter<byte> output) => output.Write([(byte)value.Content]);

        public Box<double> Deserialize(ReadOnlySpan<byte> bytes) => new(bytes[0]);
    }

    private sealed class Yielding<T> : IAsyncSerializer<T>
    {
        public async ValueTask SerializeAsync(
            T value, IBufferWriter<byte> output, string topic, IList<RecordHeader> headers, CancellationToken cancellation)
        {
            await Task.Yield();
            Serializers.Default<T>().Serialize(value, output);
        }

        public async ValueTask<T> DeserializeAsync(
            ReadOnlyMemory<byte> bytes, string topic, IReadOnlyList<RecordHeader> headers, CancellationToken cancellation)
        {
            await Task.Yield();
            return Serializers.Default<T>().Deserialize(bytes.Span);
        }
    }
}
