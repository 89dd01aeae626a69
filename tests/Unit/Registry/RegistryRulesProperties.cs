using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Registry;

[Trait("Category", "Property")]
public class RegistryRulesProperties
{
    /// <summary>Each step continues from a replay of the compacted log, as a restarted broker would.</summary>
    [Fact]
    public void Compaction_preserves_the_state_and_no_id_ever_gets_a_second_schema() => Prop.ForAll((DoNotSize<int> seed) =>
    {
        var random = new Random(seed.Item);
        var cache = new SchemaCache();
        List<(string Key, byte[] KeyBytes, byte[]? Value)> log = [];
        Dictionary<int, Guid> assigned = [];
        var state = RegistryState.Empty;
        for (var step = 0; step < 60; step++)
        {
            foreach (var record in TryDecide(state, cache, random))
            {
                var highestId = state.HighestId;
                state = state.Apply(record);
                Assert.True(state.Reflects(record));
                Assert.True(state.HighestId >= highestId);
                var (key, value) = RecordCodec.Encode(record);
                log.Add((Convert.ToHexString(key), key, value));
            }
            foreach (var (id, entry) in state.Schemas)
            {
                assigned.TryAdd(id, entry.Schema.Definition.Fingerprint);
                Assert.Equal(assigned[id], entry.Schema.Definition.Fingerprint);
                Assert.All(entry.Schema.Definition.References, reference => Assert.NotNull(state.Find(reference.Target)));
            }

            var cleaned = random.Next(log.Count + 1);
            log = [.. log.Where((record, i) => i >= cleaned || log.FindLastIndex(cleaned - 1, other => other.Key == record.Key) == i)];
            var replayed = log.Aggregate(
                RegistryState.Empty, (before, record) => before.Apply(RecordCodec.Decode(record.KeyBytes, record.Value)!));
            Assert.Equal(Describe(state), Describe(replayed));
            state = replayed;
        }
    }).Check(Runs.Of(100));

    private static IEnumerable<RegistryRecord> TryDecide(RegistryState state, SchemaCache cache, Random random)
    {
        var subject = $"s{random.Next(3)}";
        var isImport = state.ModeOf(subject) is RegistryMode.Import;
        try
        {
            return random.Next(14) switch
            {
                < 5 => new Registration(
                    subject, RandomSchema(random), Id: isImport ? random.Next(1, 12) : null, Version: isImport ? random.Next(1, 5) : null)
                    .Decide(state, cache, default).Records,
                < 8 => Deletion.OfVersion(state, subject, random.Next(1, 5), permanent: random.Next(2) == 0).Records,
                < 10 => Deletion.OfSubject(state, subject, permanent: random.Next(2) == 0).Records,
                10 => Settings.SetMode(
                    state, subject, random.Next(2) == 0 ? RegistryMode.Import : RegistryMode.ReadWrite, force: true).Records,
                11 => Settings.SetMode(
                    state, RegistryRecord.Global, random.Next(2) == 0 ? RegistryMode.Import : RegistryMode.ReadWrite, force: true).Records,
                12 => Settings.ReserveIds(state, random.Next(20)).Records,
                _ => Settings.SetConfig(state, subject, new(CompatibilityLevel.None, random.Next(2) == 0)).Records,
            };
        }
        catch (Exception e) when (e is RegistryException or InvalidSchemaException)
        {
            return [];
        }
    }

    private static SchemaDefinition RandomSchema(Random random) => new(
        SchemaType.Json, $$"""{"title":"t{{random.Next(6)}}"}""",
        random.Next(4) == 0 ? [new("other.json", new($"s{random.Next(3)}", random.Next(1, 3)))] : []);

    private static string[] Describe(RegistryState state) =>
    [
        $"{state.HighestId} {state.SizeBytes}",
        .. state.Subjects.Values.SelectMany(versions => versions.Values, (_, version) =>
            $"{version} {state.SchemaOf(version).Guid}").Order(),
        .. state.Configs.Select(config => $"{config}").Order(),
        .. state.Modes.Select(mode => $"{mode}").Order(),
    ];
}
