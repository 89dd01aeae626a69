using ActorBroker.Client;
using ActorBroker.Streams;
using ActorBroker.Streams.Tasks;
using ActorBroker.TestKit;

namespace ActorBroker.Tests.Unit.Streams;

internal enum OperatorKind
{
    Count,
    Aggregate,
    WindowCount,
    WindowAggregate,
    SessionAggregate,
    Repartition,
    TableJoin,
    StreamJoin,
    Process,
    HoppingCount,
    SameKeyRepartition,
    LeftTableJoin,
}

internal enum StateKind
{
    Plain,
    WithOptional,
    Renamed,
}

/// <param name="Input">An external topic, or the name of an earlier step.</param>
/// <param name="Migrates">Whether the step converts the state of the other incompatible <see cref="StateKind"/>.</param>
internal sealed record StepSpec(
    string Name, OperatorKind Kind, string Input, int SizeMs, int GraceMs, bool IsFinal, StateKind State, bool Migrates = false);

/// <summary>Builds a topology from specifications. Each value stands for a number, so that any step can follow any other.</summary>
internal sealed class RandomTopology
{
    public const string Rates = "rates";

    public static readonly string[] Inputs = ["orders", "returns"];

    private readonly Dictionary<string, INode> _nodes = [];

    public RandomTopology(IEnumerable<StepSpec> steps)
    {
        foreach (var input in Inputs) _nodes[input] = new Node<long>(Topology.Stream<long>(input), number => number);
        // Each input has a reader in every version, because a test can send only to such topics.
        foreach (var input in Inputs.Append(Rates)) Topology.Stream<long>(input).Count($"all-{input}");
        foreach (var step in steps) _nodes[step.Name] = _nodes[step.Input].Add(step);
    }

    private interface INode
    {
        INode Add(StepSpec step);

        IEnumerable<string> Read(TestTopology test);
    }

    public Topology Topology { get; } = new("shop");

    /// <summary>Returns the new results of a step, without those that only repeat a migrated aggregate.</summary>
    public IEnumerable<string> Read(TestTopology test, string step) => _nodes[step].Read(test);

    private sealed record Plain(long Total);

    private sealed record WithOptional(long Total, string? Note = null);

    private sealed record Renamed(long Sum);

    private sealed class Node<T>(TopicStream<T> stream, Func<T, long> number) : INode
    {
        public IEnumerable<string> Read(TestTopology test) => test.Read(stream)
            .Where(record => record.Headers is not [(TaskResults.MigratedHeader, _), ..])
            .Select(record => $"{record.Key}@{record.Timestamp?.ToUnixTimeMilliseconds()}={number(record.Value!)}");

        public INode Add(StepSpec step)
        {
            var size = TimeSpan.FromMilliseconds(step.SizeMs);
            var grace = TimeSpan.FromMilliseconds(step.GraceMs);
            var topology = stream.Topology;
            return step.Kind switch
            {
                OperatorKind.Count => Numbers(stream.Count(step.Name)),
                OperatorKind.WindowCount =>
                    new Node<Windowed<long>>(stream.Tumbling(size, grace).Count(step.Name, step.IsFinal), window => window.Value),
                OperatorKind.Repartition => Numbers(stream.Repartition<long>(
                    step.Name, record => [((RecordKey)$"{record.Key}{Suffix(record)}", number(record.Value!))])),
                OperatorKind.HoppingCount =>
                    new Node<Windowed<long>>(stream.Hopping(2 * size, size, grace).Count(step.Name, step.IsFinal), window => window.Value),
                OperatorKind.SameKeyRepartition => new Node<T>(stream.Repartition(step.Name), number),
                OperatorKind.LeftTableJoin =>
                    Numbers(stream.LeftJoinTable(step.Name, topology.Stream<long>(Rates), (value, rate) => number(value) + rate)),
                OperatorKind.TableJoin =>
                    Numbers(stream.JoinTable(step.Name, topology.Stream<long>(Rates), (value, rate) => number(value) + rate)),
                OperatorKind.StreamJoin => Numbers(topology.Stream<long>(Inputs[0])
                    .Join(step.Name, topology.Stream<long>(Inputs[1]), size, grace, (left, right) => left + right)),
                _ => step.State switch
                {
                    StateKind.Plain => Fold(step, total => new Plain(total), state => state.Total),
                    StateKind.WithOptional => Fold(step, total => new WithOptional(total, "note"), state => state.Total),
                    _ => Fold(step, sum => new Renamed(sum), state => state.Sum),
                },
            };
        }

        /// <summary>A repartition splits keys but never merges them, because simultaneous windows of different keys close in any order. One
        /// part keeps its key, so that it still finds a row in the table.</summary>
        private string Suffix(Record<T> record) => number(record.Value!) % 2 == 0 ? "" : $"/{stream.Topic}";

        private static Node<long> Numbers(TopicStream<long> numbers) => new(numbers, value => value);

        private static StatefulStream<TOut, TView> Migrating<TOut, TView, TState>(
            StatefulStream<TOut, TView> results, StepSpec step, Func<long, TState> create) =>
            !step.Migrates ? results
            : step.State == StateKind.Renamed ? results.MigrateState((Plain old) => create(old.Total))
            : results.MigrateState((Renamed old) => create(old.Sum));

        private INode Fold<TState>(StepSpec step, Func<long, TState> create, Func<TState, long> total)
        {
            var size = TimeSpan.FromMilliseconds(step.SizeMs);
            var grace = TimeSpan.FromMilliseconds(step.GraceMs);
            if (step.Kind == OperatorKind.Aggregate)
                return new Node<TState>(Migrating(stream.Aggregate(step.Name, Zero, Add), step, create), total);
            if (step.Kind == OperatorKind.Process)
                return Numbers(Migrating(stream.Process<TState, long>(step.Name, Sum), step, create));
            var windows = step.Kind == OperatorKind.WindowAggregate
                ? stream.Tumbling(size, grace).Aggregate(step.Name, Zero, Add, step.IsFinal)
                : stream.Sessions(size, grace).Aggregate(step.Name, Zero, Add, (a, b) => create(total(a) + total(b)), step.IsFinal);
            return new Node<Windowed<TState>>(Migrating(windows, step, create), window => total(window.Value));

            void Sum(KeyState<TState, long> key, Record<T> record)
            {
                var sum = Add(key.Get() ?? Zero(), record.Value!);
                key.Set(sum);
                key.Emit(total(sum));
            }

            TState Zero() => create(0);

            TState Add(TState state, T value) => create(total(state) + number(value));
        }
    }
}
