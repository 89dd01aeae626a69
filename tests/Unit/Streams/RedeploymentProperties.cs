using System.Text.RegularExpressions;
using ActorBroker.Streams;
using ActorBroker.TestKit;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Streams;

/// <summary>A random topology is changed and redeployed several times while records arrive.</summary>
[Trait("Category", "Property")]
public sealed partial class RedeploymentProperties
{
    [Fact]
    public void A_changed_topology_computes_what_a_fresh_one_would_or_is_rejected_with_a_remedy_that_works() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue - 1).ToArbitrary(), seed => new Run(seed).Check()).Check(Runs.Of(150));

    /// <summary>This seed migrates a step twice, and then returns to its first type.</summary>
    [Fact]
    public void The_remedy_works_for_a_type_from_before_two_migrations() => new Run(549192140).Check();

    [GeneratedRegex(@"--step (\S+)")]
    private static partial Regex StepFlag();

    private sealed class Run(int seed)
    {
        private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(1);

        private readonly Random _random = new(seed);
        private readonly List<(string Topic, string Key, long Value, long AtMs)> _sent = [];

        /// <summary>The results of each step since it was created or rebuilt.</summary>
        private readonly Dictionary<string, List<string>> _results = [];
        private readonly List<string> _history = [];

        /// <summary>Returning to such a type without a migration looks like a rollback, which is rejected.</summary>
        private readonly HashSet<(string Step, StateKind State)> _migratedFrom = [];
        private List<StepSpec> _steps = [];
        private int _names;

        /// <summary>A removed step keeps its state, so its backlog can prevent a later change of its input's type.</summary>
        private bool _hasRemovedSteps;

        public void Check()
        {
            for (var count = _random.Next(1, 6); count > 0; count--) _steps.Add(NewStep(RandomInput(_steps.Count)));
            var version = new RandomTopology(_steps);
            var test = new TestTopology(version.Topology, Now);
            for (var key = 0; key < 3; key++) Send(test, RandomTopology.Rates, $"{key}");
            for (var deployment = 0; deployment < 3; deployment++)
            {
                SendSome(test, version);
                var mustStart = Change();
                version = new(_steps);
                Deploy(test, version, mustStart);
                SendSome(test, version);
                CompareWithFreshComputation();
            }
        }

        private void Deploy(TestTopology test, RandomTopology version, bool mustStart)
        {
            _history.Add(string.Join('\n', _steps));
            try
            {
                test.Redeploy(version.Topology);
            }
            catch (TopologyException e) when (!mustStart)
            {
                string[] named = [.. StepFlag().Matches(e.Message).Select(match => match.Groups[1].Value)];
                Assert.NotEmpty(named);
                _history.Add(e.Message);
                foreach (var step in test.Reset(named))
                {
                    _results.Remove(step);
                    _migratedFrom.RemoveWhere(migration => migration.Step == step);
                }
                test.Redeploy(version.Topology);
            }
        }

        /// <returns>Whether the change is compatible.</returns>
        private bool Change()
        {
            _steps = _steps.ConvertAll(step => step with { Migrates = false });
            var index = _random.Next(_steps.Count);
            var step = _steps[index];
            var isRenamed = step.State == StateKind.Renamed;
            switch (_random.Next(11))
            {
                case 0:
                    _steps.Add(NewStep(RandomTopology.Inputs[_random.Next(2)]));
                    return true;
                case 1 when _steps.Count > 1:
                    _steps.RemoveAt(_steps.Count - 1);
                    return _hasRemovedSteps = true;
                case 2 when !isRenamed:
                    _steps[index] = step with { State = step.State == StateKind.Plain ? StateKind.WithOptional : StateKind.Plain };
                    return !_migratedFrom.Contains((step.Name, _steps[index].State));
                case 3:
                    _migratedFrom.Add((step.Name, step.State));
                    _steps[index] = step with { State = isRenamed ? StateKind.Plain : StateKind.Renamed, Migrates = true };
                    return !_hasRemovedSteps;
                case 4:
                    _steps[index] = step with { State = isRenamed ? StateKind.Plain : StateKind.Renamed };
                    return false;
                case 5:
                    var name = $"step{_names++}";
                    _steps = _steps.ConvertAll(each => each.Input == step.Name ? each with { Input = name } : each);
                    _steps[index] = step with { Name = name };
                    _hasRemovedSteps = true;
                    return false;
                case 6:
                    _steps[index] = step with { Input = RandomInput(index) };
                    return false;
                case 7:
                    var other = NewStep(step.Input);
                    _steps[index] = _random.Next(4) switch
                    {
                        0 => step with { SizeMs = other.SizeMs },
                        1 => step with { GraceMs = other.GraceMs },
                        2 => step with { IsFinal = !step.IsFinal },
                        _ => step with { Kind = other.Kind },
                    };
                    return false;
                case 8:
                    _steps.Insert(index, NewStep(step.Input));
                    _steps[index + 1] = step with { Input = _steps[index].Name };
                    return false;
                case 9:
                    _steps.Add(NewStep(RandomInput(_steps.Count)));
                    return false;
                default:
                    return true;
            }
        }

        private StepSpec NewStep(string input) => new(
            $"step{_names++}", (OperatorKind)_random.Next(Enum.GetValues<OperatorKind>().Length), input, _random.Next(5, 30),
            _random.Next(10), _random.Next(2) == 0, (StateKind)_random.Next(3));

        private string RandomInput(int before) =>
            before > 0 && _random.Next(4) > 0 ? _steps[_random.Next(before)].Name : RandomTopology.Inputs[_random.Next(2)];

        private void SendSome(TestTopology test, RandomTopology version)
        {
            for (var count = _random.Next(12); count > 0; count--) Send(test, RandomTopology.Inputs[_random.Next(2)], $"{_random.Next(4)}");
            foreach (var step in _steps)
                _results[step.Name] = [.. _results.GetValueOrDefault(step.Name) ?? [], .. version.Read(test, step.Name)];
        }

        private void Send(TestTopology test, string topic, string key)
        {
            _sent.Add((topic, key, _random.Next(10), (_sent.Count == 0 ? 0 : _sent[^1].AtMs) + _random.Next(1, 8)));
            Send(test, _sent[^1]);
        }

        private static void Send(TestTopology test, (string Topic, string Key, long Value, long AtMs) record) => test.SendBytes(
            record.Topic, record.Key, [(byte)('0' + record.Value)], DateTimeOffset.FromUnixTimeMilliseconds(record.AtMs));

        private void CompareWithFreshComputation()
        {
            var version = new RandomTopology(_steps);
            var fresh = new TestTopology(version.Topology, Now);
            foreach (var record in _sent) Send(fresh, record);
            foreach (var step in _steps)
            {
                var expected = version.Read(fresh, step.Name).Order().ToList();
                Assert.True(
                    expected.SequenceEqual(_results[step.Name].Order()),
                    $"{step.Name} has [{string.Join(' ', _results[step.Name].Order())}] instead of [{string.Join(' ', expected)}] after\n"
                    + string.Join("\n--\n", _history));
            }
        }
    }
}
