using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Exchanges;

/// <summary>Exchanges find the same topics as a search that compares a record with each binding.</summary>
public sealed class ExchangeRouterProperties
{
    private static readonly Gen<string> Word = Gen.Elements("", "a", "b", "*", "#");
    private static readonly Gen<string> Key = Word.ListOf().Select(words => string.Join('.', words.Take(6)));

    private static readonly Gen<HeaderCondition> Condition =
        from name in Gen.Elements("x", "y", "é")
        from value in Gen.Elements(null, "", "1", "2", "é")
        select new HeaderCondition(name, value);

    private static readonly Gen<Binding> AnyBinding =
        from target in Gen.Elements("t1", "t2", "t3", "t4")
        from key in Key
        from headers in Condition.ListOf()
        from any in Gen.Elements(true, false)
        select new Binding(target, key, [.. headers.Take(3).Distinct()], any && headers.Count > 0);

    [Fact]
    [Trait("Category", "Property")]
    public void Records_go_to_the_topics_of_all_bindings_that_match() =>
        Prop.ForAll(
            (from type in Gen.Elements(Enum.GetValues<ExchangeType>())
             from bindings in AnyBinding.ListOf()
             from alternate in Gen.Elements(null, "other")
             from records in (from key in Key from headers in Condition.ListOf() select (key, headers)).ListOf()
             select (exchange: new Exchange(type, [.. bindings], alternate), records)).ToArbitrary(),
            c =>
            {
                var router = new OneExchange(c.exchange);
                foreach (var (key, conditions) in c.records)
                {
                    RecordHeader[] headers =
                        [.. conditions.Select(h => new RecordHeader(h.Name, h.Value is null ? null : Encoding.UTF8.GetBytes(h.Value)))];
                    var expected = c.exchange.Bindings.Where(b => Matches(c.exchange.Type, b, key, conditions))
                        .Select(b => b.Target).ToHashSet();
                    if (expected.Count == 0 && c.exchange.Alternate is { } alternate) expected.Add(alternate);
                    Assert.Equal(expected.Order(), router.Route(key, headers).Order());
                }
            }).Check(Runs.Of(3000));

    [Fact]
    [Trait("Category", "Property")]
    public void A_binding_is_the_same_after_it_was_written_as_text() =>
        Prop.ForAll(
            (from type in Gen.Elements(Enum.GetValues<ExchangeType>())
             from binding in AnyBinding
             from special in Gen.Elements("", ",", "%", "&=", " a ", "%2C", "?", "\u00A0", "\u2003")
             select (type, binding, special)).ToArbitrary(),
            c =>
            {
                var binding = c.type switch
                {
                    ExchangeType.Fanout => new Binding(c.binding.Target),
                    ExchangeType.Headers => c.binding with { Key = "", Headers = [.. c.binding.Headers, new("x" + c.special, c.special)] },
                    _ => new Binding(c.binding.Target, $"{c.binding.Key}.{c.special}"),
                };
                var text = binding.ToText(c.type);
                Assert.Equal([text], ActorBroker.Core.Configs.ConfigRule.Elements(text));
                Assert.Null(Binding.Read(text, c.type, out var read));
                Assert.Equal((binding.Target, binding.Key, binding.MatchesAny), (read!.Target, read.Key, read.MatchesAny));
                Assert.Equal(binding.Headers.Distinct(), read.Headers);
            }).Check(Runs.Of(1000));

    /// <summary>A comparison with each binding would need a thousand times as long.</summary>
    [Theory]
    [InlineData(ExchangeType.Direct)]
    [InlineData(ExchangeType.Topic)]
    [InlineData(ExchangeType.Headers)]
    [Trait("Category", "Slow")]
    public void Ten_thousand_bindings_do_not_slow_down_the_search(ExchangeType type)
    {
        const int Count = 10_000;
        var router = new OneExchange(new(type, [.. Enumerable.Range(0, Count).Select(i => new Binding(
            $"t{i}", type == ExchangeType.Topic ? $"#.{i}.*" : $"{i}", [new("customer", $"{i}")], MatchesAny: false))], null));
        var started = Stopwatch.GetTimestamp();
        for (var i = 0; i < 10 * Count; i++)
        {
            var number = (i % Count).ToString(CultureInfo.InvariantCulture);
            var found = router.Route(
                type == ExchangeType.Topic ? $"eu.{number}.paid" : number, [new("customer", Encoding.UTF8.GetBytes(number))]);
            Assert.Equal([$"t{number}"], found);
        }
        Assert.True(Stopwatch.GetElapsedTime(started) < TimeSpan.FromSeconds(60), $"{Stopwatch.GetElapsedTime(started)}");
    }

    [Fact]
    public void A_pattern_of_many_wildcards_does_not_slow_down_the_search()
    {
        var router = new OneExchange(new(ExchangeType.Topic, [new("t", string.Join('.', Enumerable.Repeat("#.a", 60)) + ".b")], null));
        var started = Stopwatch.GetTimestamp();
        for (var i = 0; i < 1000; i++) Assert.Empty(router.Route(string.Join('.', Enumerable.Repeat("a", 127)), []));
        Assert.True(Stopwatch.GetElapsedTime(started) < TimeSpan.FromSeconds(60), $"{Stopwatch.GetElapsedTime(started)}");
    }

    private static bool Matches(ExchangeType type, Binding binding, string key, IReadOnlyCollection<HeaderCondition> headers)
    {
        return type switch
        {
            ExchangeType.Direct => binding.Key == key,
            ExchangeType.Fanout => true,
            ExchangeType.Topic => Matches(Words(binding.Key), Words(key)),
            _ => binding.MatchesAny ? binding.Headers.Any(Has) : binding.Headers.All(Has),
        };

        bool Has(HeaderCondition condition) =>
            headers.Any(h => h.Name == condition.Name && (condition.Value is null || h.Value == condition.Value));
    }

    private static bool Matches(ReadOnlySpan<string> pattern, ReadOnlySpan<string> key) => pattern switch
    {
        [] => key.IsEmpty,
        ["#", .. var rest] => Matches(rest, key) || (!key.IsEmpty && Matches(pattern, key[1..])),
        [var word, .. var rest] => !key.IsEmpty && (word == "*" || word == key[0]) && Matches(rest, key[1..]),
    };

    private static string[] Words(string key) => key.Length == 0 ? [] : key.Split('.');

    private sealed class OneExchange(Exchange exchange)
    {
        private readonly ExchangeRouter _router = new();

        private readonly ExchangeImage _image = new ExchangeImage(
                "x", "/", "x", exchange.Type, exchange.Alternate is { } other ? Target.Parse(other) : null, true, false, false, false,
                "", "")
            .With(exchange.Bindings.Select(BindingImage.Of).ToImmutableSortedSet(BindingImage.Order));

        public IEnumerable<string> Route(string key, RecordHeader[] headers) =>
            _router.Route(MetadataImage.Empty, _image, key, RecordCopy.Of(default, 0, default, default, headers).View).Select(t => t.Name);
    }
}
