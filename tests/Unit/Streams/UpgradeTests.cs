using System.Buffers;
using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Streams;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;
using ActorBroker.TestKit;

namespace ActorBroker.Tests.Unit.Streams;

/// <summary>Which changes a topology can start with, what a rejection says, and how state is migrated.</summary>
public sealed class UpgradeTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void Changes_that_keep_the_meaning_of_stored_values_are_compatible()
    {
        Compatible<Total, SameAsTotal>();
        Compatible<Total, WithNullable>();
        Compatible<WithNullable, Total>();
        Compatible<Total, WithDefault>();
        Compatible<Total, WithInitializer>();
        Compatible<Total, WithComputed>();
        Compatible<Total, Wide>();
        Compatible<Total[], List<WithNullable>>();
        Compatible<Dictionary<string, Total>, Dictionary<string, Wide>>();
        Compatible<Size, MoreSizes>();
        Compatible<Tree, Tree>();
        Compatible<IShape, IMoreShapes>();

        static void Compatible<TOld, TNew>() => Assert.Empty(TopologyAssert.CanUpgrade(Keeping<TOld>().Describe(), Keeping<TNew>()));
    }

    [Fact]
    public void A_change_that_would_misread_stored_values_is_rejected_by_name()
    {
        Rejected<Total, Renamed>("'$.amount' was removed and '$.sum' was added");
        Rejected<WithNullable, WithDefault>("'$.note' was removed and '$.count' was added");
        Rejected<Total, WithRequired>("'$.count' was added");
        Rejected<WithRequired, Total>("'$.count' was removed");
        Rejected<WithDefault, WithRequired>("'$.count' is no longer optional");
        Rejected<Wide, Total>("'$.amount' changed from Int64 to Int32");
        Rejected<List<Total>, List<Renamed>>("'$[].amount' was removed");
        Rejected<List<int>, HashSet<int>>("changed from list to set");
        Rejected<(int, int), (int, string)>("'$.item2' changed");
        Rejected<Size, ReorderedSizes>("'$#Small' changed from 0 to 1");
        Rejected<IMoreShapes, IShape>("'$#square' was removed");
        Rejected<string, int>("the serializer changed");

        static void Rejected<TOld, TNew>(string reason) => Assert.Contains(reason, Rejection(Keeping<TOld>(), Keeping<TNew>()));
    }

    [Fact]
    public void Protobuf_fields_are_compared_by_number()
    {
        Assert.Empty(TopologyAssert.CanUpgrade(Keeping(new Opaque<Message>()), Keeping(new Opaque<RenamedAndExtended>())));
        Assert.Contains("'$.1' was removed", Rejection(Keeping(new Opaque<Message>()), Keeping(new Opaque<Renumbered>())));
    }

    [Fact]
    public void Each_message_type_is_compared_under_its_stored_name()
    {
        var none = new MessageTypes<object>();
        var before = Keeping(none.With<Total>("cart.open"));
        Assert.Empty(TopologyAssert.CanUpgrade(before, Keeping(none.With<WithNullable>("cart.open").With<Cents>("cart.paid"))));
        Assert.Empty(TopologyAssert.CanUpgrade(before, Keeping(none.With<Wide>("cart.open"))));
        Assert.Contains("was removed", Rejection(Keeping(none.WithOthers(Serializers.Default<Total>())), Keeping(none)));
        Assert.Contains(".amount' was removed", Rejection(before, Keeping(none.With<Renamed>("cart.open"))));
        Assert.Contains("open' was removed", Rejection(before, Keeping(none.With<Total>("cart.new"))));
        Assert.Contains("changed from json to Opaque", Rejection(before, Keeping(none.With("cart.open", new Opaque<Total>()))));
    }

    [Fact]
    public void A_join_that_stores_the_values_of_an_input_prevents_an_incompatible_change_of_their_type()
    {
        Assert.Empty(TopologyAssert.CanUpgrade(TableOf<Total>(), TableOf<WithNullable>()));
        Assert.Contains("values of topic 'users' as Total, and '$.amount' was removed", Rejection(TableOf<Total>(), TableOf<Renamed>()));
        Assert.Contains("--step joined --execute", Rejection(StreamOf<Total>(), StreamOf<Renamed>()));

        static Topology TableOf<T>() => Shop(orders => orders.JoinTable("joined", orders.Topology.Stream<T>("users"), (order, _) => order));

        static Topology StreamOf<T>() =>
            Shop(orders => orders.Join("joined", orders.Topology.Stream<T>("payments"), Minute, Minute, (order, _) => order));
    }

    [Fact]
    public void Only_a_repartition_that_keeps_its_keys_for_tables_alone_may_miss_compacted_records()
    {
        Assert.True(NeedsOnlyLatest(users => users.Repartition("moved")));
        Assert.False(NeedsOnlyLatest(users => users.Repartition("moved", user => $"{user}")));
        Assert.False(NeedsOnlyLatest(users =>
        {
            var moved = users.Repartition("moved");
            moved.Count("updates");
            return moved;
        }));

        static bool NeedsOnlyLatest(Func<TopicStream<int>, TopicStream<int>> table) =>
            Shop(orders => orders.JoinTable("joined", table(orders.Topology.Stream<int>("users")), (order, _) => order))
                .Steps.Single(step => step.Name == "moved").Declare().Inputs[0].IsTable;
    }

    [Fact]
    public void Another_number_of_partitions_needs_a_reset() => Assert.Contains(
        "partition count changed from 4 to 8",
        Rejection(Shop(orders => orders.Repartition("x", 4).Count("counts")), Shop(orders => orders.Repartition("x", 8).Count("counts"))));

    [Fact]
    public void A_migration_that_may_or_may_not_be_meant_for_the_stored_state_is_rejected()
    {
        Assert.Contains("is unclear whether", Rejection(Keeping<WithNullable>(), Migrating<WithUnit>(amount => new(amount, null, 1))));

        // A migration that has run may stay in the code while the new type grows.
        var test = new TestTopology(Keeping<Total>());
        test.Redeploy(Migrating<WithNullable>(amount => new(amount, "cents")));
        test.Redeploy(Migrating<WithUnit>(amount => new(amount, "cents", 1)));

        static Topology Migrating<TNew>(Func<int, TNew> create) =>
            Shop(orders => orders.Process<TNew, int>("step", (_, _) => { }).MigrateState((Total old) => create(100 * old.Amount)));
    }

    [Fact]
    public void Migrated_aggregates_reach_a_join_through_a_repartition_and_are_not_counted_as_updates()
    {
        var test = new TestTopology(Shop(orders => Use(orders.Aggregate("sums", () => new Total(0), (_, price) => new Total(price)))));
        test.SendBytes("orders", "ada", [.. "5"u8]);
        var (joined, updates) = Use(new Topology("shop").Stream<int>("orders")
            .Aggregate("sums", () => new WithNullable(0, null), (sum, _) => sum)
            .MigrateState((Total old) => new WithNullable(100 * old.Amount, "cents")));

        test.Redeploy(joined.Topology);

        Assert.Equal(new WithNullable(500, "cents"), test.Ask(joined, "ada"));
        Assert.Equal(1, test.Ask(updates, "ada"));

        static (StatefulStream<int, T?> Joined, StatefulStream<long, long> Updates) Use<T>(TopicStream<T> sums)
        {
            var moved = sums.Repartition("moved");
            return (sums.Topology.Stream<int>("clicks").JoinTable("joined", moved, (click, _) => click), moved.Count("updates"));
        }
    }

    [Fact]
    public void The_name_of_a_removed_property_cannot_return_with_another_type()
    {
        var test = new TestTopology(Keeping<WithNullable>());
        test.Redeploy(Keeping<Total>());
        Assert.Contains("'$.note' as String", Assert.Throws<TopologyException>(() => test.Redeploy(Keeping<WithNumberedNote>())).Message);
        test.Redeploy(Keeping<WithNullable>());
    }

    [Fact]
    public void A_rollback_does_not_make_a_migration_run_twice()
    {
        var test = new TestTopology(Keeping<Total>());
        test.Redeploy(Shop(orders => orders.Process<WithNullable, int>("step", (_, _) => { })
            .MigrateState((Total old) => new WithNullable(100 * old.Amount, "cents"))));
        Assert.Contains("it was migrated from Total", Assert.Throws<TopologyException>(() => test.Redeploy(Keeping<Total>())).Message);
    }

    [Fact]
    public void After_a_migration_a_new_step_can_use_the_aggregate_as_a_table_but_not_as_a_stream()
    {
        var test = new TestTopology(Shop(orders => orders.Aggregate("sums", () => new Total(0), (sum, n) => new Total(sum.Amount + n))));
        test.SendBytes("orders", "ada", [.. "5"u8]);
        test.Redeploy(Shop(Migrated));
        Assert.Throws<TopologyException>(() => test.Redeploy(Shop(orders => Migrated(orders).Count("updates"))));
        var clicks = new Topology("shop").Stream<int>("clicks");
        var joined = clicks.JoinTable("joined", Migrated(clicks.Topology.Stream<int>("orders")), (_, sum) => sum.Sum);
        test.Redeploy(clicks.Topology);
        Assert.Equal(new Renamed(5), test.Ask(joined, "ada"));

        static TopicStream<Renamed> Migrated(TopicStream<int> orders) =>
            orders.Aggregate("sums", () => new Renamed(0), (sum, _) => sum).MigrateState((Total old) => new Renamed(old.Amount));
    }

    [Fact]
    public void A_rejection_names_the_change_and_the_steps_to_reset()
    {
        var message = Rejection(Windows(60 * Minute), Windows(Minute));
        Assert.Contains("from 'count in tumbling windows of 1h, grace 0ms' to 'count in tumbling windows of 1m, grace 0ms'", message);
        Assert.Contains("shop --step by-city --execute'. It deletes the state of these steps: by-city, counts.", message);
        Assert.Contains("'shop-by-city-repartition' have been deleted", Rejection(Windows(Minute), Windows(Minute, "counts-2")));

        static Topology Windows(TimeSpan size, string name = "counts") =>
            Shop(orders => orders.Repartition("by-city", _ => "Oslo").Tumbling(size, TimeSpan.Zero).Count(name));
    }

    [Fact]
    public void The_recommended_reset_includes_the_other_repartition_of_a_downstream_join()
    {
        Assert.Contains("shop --step by-order --step by-user --execute", Rejection(Joining("counts"), Joining("renamed")));
        var withOwnRepartition = Joining("counts");
        withOwnRepartition.Stream<int>("orders").Repartition("own").Count("more");
        TopologyAssert.CanUpgrade(Joining("counts"), withOwnRepartition);

        static Topology Joining(string count) => Shop(input =>
        {
            var orders = input.Repartition("by-order");
            orders.JoinTable("joined", input.Topology.Stream<int>("users").Repartition("by-user"), (order, _) => order);
            return orders.Count(count);
        });
    }

    [Fact]
    public void Renaming_a_step_does_not_make_the_next_one_count_twice() => Assert.Contains(
        "input changed from topic 'first' to topic 'renamed'",
        Rejection(Shop(orders => orders.Count("first").Count("second")), Shop(orders => orders.Count("renamed").Count("second"))));

    [Fact]
    public void A_join_that_stores_results_prevents_a_change_of_their_type()
    {
        var before = Shop(orders => Join(orders.Aggregate("sums", () => new Total(0), (sum, _) => sum)));
        var after = Shop(orders => Join(
            orders.Aggregate("sums", () => new Renamed(0), (sum, _) => sum).MigrateState((Total old) => new Renamed(old.Amount))));
        Assert.Contains("step 'joined' has old results in its state", Rejection(before, after));

        static object Join<T>(TopicStream<T> table) => table.Topology.Stream<int>("clicks").JoinTable("joined", table, (click, _) => click);
    }

    [Fact]
    public void The_description_of_a_topology_is_a_stable_format()
    {
        var description = Shop(orders => orders.Repartition("by-key").Sessions(Minute, Minute / 2).Count("visits", true)).Describe();
        Assert.Contains("\"operator\": \"repartition by the same key\"", description);
        Assert.Contains("\"operator\": \"count in sessions with a gap of 1m, grace 30s, final results only\"", description);
        Assert.Contains("\"format\": \"Utf8Serializer\"", Keeping<string>().Describe());
        Assert.Contains("\"format\": \"BytesSerializer\"", Keeping<byte[]>().Describe());
    }

    [Fact]
    public void A_migration_that_cannot_work_is_rejected_while_the_topology_is_built()
    {
        var orders = new Topology("shop").Stream<int>("orders");
        var sums = orders.Aggregate("sums", () => new Total(0), (sum, _) => sum);
        Assert.Throws<ArgumentException>(() => sums.MigrateState((Total old) => new Renamed(old.Amount)));
        Assert.Throws<ArgumentException>(() => sums.MigrateState((SameAsTotal old) => new Total(100 * old.Amount)));
        Assert.Throws<ArgumentException>(() => orders.Count("counts").MigrateState((int old) => (long)old));
    }

    [Fact]
    public void Each_key_is_migrated_once_even_if_a_second_migration_begins_before_the_first_has_finished()
    {
        var state = new StateTable(new MemoryStore());
        var first = StepOf(orders => orders.Process<Total, int>("sums", (_, _) => { }));
        var second = StepOf(orders => orders.Process<Renamed, int>("sums", (_, _) => { })
            .MigrateState((Total old) => new Renamed(old.Amount * 10)));
        var third = StepOf(orders => orders.Process<Cents, int>("sums", (_, _) => { })
            .MigrateState((Total old) => new Cents(old.Amount * 1000)).MigrateState((Renamed old) => new Cents(old.Sum * 100)));
        string[] keys = ["", "a", "b", "aa", "ab"];
        state.Apply(
            new([.. keys.Select(key => StateLayout.ChangeOf(key, 7, new([.. "{\"amount\":1}"u8], Cell.NoTimer)))], []), new("", 0, 0));
        Commit(Start(first));

        var interrupted = Start(first, second);
        for (var key = 0; key < 3; key++) interrupted.TryStep(0);
        Commit(interrupted);
        Assert.False(interrupted.IsMigrated);
        Assert.Contains("newer version", Assert.Throws<TopologyException>(() => Start(first)).Message);
        var forgetful = StepOf(orders => orders.Process<Cents, int>("sums", (_, _) => { }));
        Assert.Contains("has not finished", Assert.Throws<TopologyException>(() => Start(first, second, forgetful).TryStep(0)).Message);

        // Each run converts one key and commits, and then loses the work for a second key.
        for (var task = Start(first, second, third); !task.IsMigrated; task = Start(first, second, third))
        {
            task.TryStep(0);
            Commit(task);
            task.TryStep(0);
        }
        Assert.All(keys, key => Assert.Equal("{\"value\":1000}"u8, Assert.Single(state.Query(key)).Value));

        StreamTask Start(params Step[] versions) => new(
            versions[^1], 0, new(new(""), 1, [0], 1 << 20) { States = [.. versions.Select(step => step.State!.Shape)] }, state, 0);

        void Commit(StreamTask task) => state.Apply(task.TakeChanges([]), new("", 0, 0));

        static Step StepOf(Func<TopicStream<int>, object> build) => Shop(build).Steps.Single();
    }

    [Fact]
    public void A_migration_that_throws_stops_the_step_whatever_the_failure_policy()
    {
        var test = new TestTopology(
            Shop(orders => orders.Aggregate("sums", () => new Total(0), (sum, _) => sum)),
            configure: options => options with { FailurePolicy = FailurePolicy.Skip() });
        test.SendBytes("orders", "ada", [.. "1"u8]);
        var next = Shop(orders => orders.Aggregate("sums", () => new Renamed(0), (sum, _) => sum)
            .MigrateState((Total old) => new Renamed(1 / old.Amount)));
        Assert.Contains("failed for key 'ada'", Assert.Throws<TopologyException>(() => test.Redeploy(next)).Message);
    }

    private static string Rejection(Topology before, Topology after) =>
        Assert.Throws<TopologyException>(() => TopologyAssert.CanUpgrade(before, after)).Message;

    private static Topology Keeping<TState>(IAsyncSerializer<TState>? serializer = null) =>
        Shop(orders => orders.Process<TState, int>("step", (_, _) => { }, stateSerializer: serializer));

    private static Topology Shop(Func<TopicStream<int>, object> build)
    {
        var topology = new Topology("shop");
        build(topology.Stream<int>("orders"));
        return topology;
    }

    private enum Size { Small, Large }

    private enum MoreSizes { Small, Large, Huge }

    private enum ReorderedSizes { Tiny, Small, Large }

    [JsonDerivedType(typeof(Circle), "circle")]
    private interface IShape;

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Square), "square")]
    private interface IMoreShapes;

    private sealed record Circle(int Radius) : IShape, IMoreShapes;

    private sealed record Square(int Side) : IMoreShapes;

    private sealed record Total(int Amount);

    private sealed record SameAsTotal(int Amount);

    private sealed record Renamed(int Sum);

    private sealed record Cents(int Value);

    private sealed record Wide(long Amount);

    private sealed record WithNullable(int Amount, string? Note);

    private sealed record WithUnit(int Amount, string? Note, int? Unit);

    private sealed record WithNumberedNote(int Amount, int? Note);

    private sealed record Message(int Amount)
    {
        public const int AmountFieldNumber = 1;
    }

    private sealed record RenamedAndExtended(int Sum, bool Vip)
    {
        public const int SumFieldNumber = 1;
        public const int VipFieldNumber = 2;
    }

    private sealed record Renumbered(int Amount)
    {
        public const int AmountFieldNumber = 2;
    }

    /// <summary>A serializer whose format the check does not know.</summary>
    private sealed class Opaque<T> : ISerializer<T>
    {
        public void Serialize(T value, IBufferWriter<byte> output) => Serializers.Default<T>().Serialize(value, output);

        public T Deserialize(ReadOnlySpan<byte> bytes) => Serializers.Default<T>().Deserialize(bytes);
    }

    private sealed record WithDefault(int Amount, int Count = 0);

    private sealed record WithRequired(int Amount, int Count);

    private sealed record Tree(int Amount, Tree[] Children);

    private sealed record WithInitializer(int Amount)
    {
        public List<Total> History { get; init; } = [];
    }

    private sealed record WithComputed(int Amount)
    {
        public int Twice => 2 * Amount;
    }
}
