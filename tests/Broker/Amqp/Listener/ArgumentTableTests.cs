using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Topology;
using ActorBroker.Amqp.Wire;
using ActorBroker.Tests.Support;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Tests.Broker.Amqp.Listener.RawAmqp;

namespace ActorBroker.Tests.Broker.Amqp.Listener;

/// <summary>The broker does what <see cref="ArgumentTable"/> says. The differential test checks that the table has all arguments of
/// RabbitMQ, and that the honored ones work alike.</summary>
public sealed class ArgumentTableTests
{
    /// <summary>No argument has this type, so it fails exactly if the broker reads it.</summary>
    private static readonly FieldTable Nonsense = FieldTable.Of(("nested", 1));

    [Fact]
    public async Task The_broker_validates_honored_arguments_rejects_unsupported_ones_and_accepts_the_others()
    {
        await using var broker = await StartAsync();
        using var owner = await OpenAsync(broker);
        await owner.DeclareAsync("q");
        foreach (var (scope, name, support, description) in ArgumentTable.All.Where(each => each.Scope <= ArgumentScope.Binding))
        {
            var arguments = FieldTable.Of((name, Nonsense));
            Method method = scope switch
            {
                ArgumentScope.Queue => new QueueDeclare(name, Arguments: arguments),
                ArgumentScope.Consumer => new BasicConsume("q", Arguments: arguments),
                ArgumentScope.Exchange =>
                    new ExchangeDeclare(name, name == "x-delayed-type" ? "x-delayed-message" : "direct", Arguments: arguments),
                _ => new QueueBind("q", "amq.match", "", Arguments: arguments),
            };
            using var client = await OpenAsync(broker);
            if (support is ArgumentSupport.NoEffect)
            {
                await client.SendAsync(Encode(method));
                Assert.Equal((name, 200), (name, await client.OutcomeAsync()));
                continue;
            }

            var close = await client.CallAsync<ChannelClose>(method);
            Assert.Equal(406, close.Code);
            Assert.Contains($"invalid arg '{name}'", close.Text, StringComparison.Ordinal);
            Assert.EndsWith(support is ArgumentSupport.Rejected ? description : "", close.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_table_has_each_property_of_a_message() => Assert.Equal(
        Enum.GetNames<Property>(),
        ArgumentTable.All.Where(each => each.Scope is ArgumentScope.Property).Select(each => each.Name.Replace("-", "")),
        StringComparer.OrdinalIgnoreCase);

    [Fact]
    public void The_Docs_page_is_generated_from_the_table()
    {
        string[] headings =
        [
            "Queue arguments", "Consumer arguments", "Exchange arguments", "Binding arguments", "Message properties", "Message headers",
            "Method flags",
        ];
        var sections = ArgumentTable.All.GroupBy(each => each.Scope).Select(
            scope => $"## {headings[(int)scope.Key]}\n\n{GeneratedText.Table(["Name", "Support", "Notes"], scope.Select(Row))}");
        GeneratedText.Verify("amqp-arguments.md", ("arguments", string.Concat(sections)));

        static string[] Row(KnownArgument argument) =>
        [
            GeneratedText.Code(argument.Name), argument.Support is ArgumentSupport.NoEffect ? "No effect" : $"{argument.Support}",
            char.ToUpperInvariant(argument.Description[0]) + argument.Description[1..],
        ];
    }
}
