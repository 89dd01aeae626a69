using System.Security.Cryptography;
using System.Text;
using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Topology;

/// <summary>Decides about the methods that bind and unbind. A binding that exists already needs no controller.</summary>
/// <param name="user">The user for whose limits a standard exchange counts.</param>
internal sealed class Bindings(VirtualHost host, string user)
{
    public static Resource NotDefault(string exchange) => exchange.Length > 0
        ? Resource.Exchange(exchange)
        : throw ReplyCode.AccessRefused.Because("operation not permitted on the default exchange");

    public Step OfQueue(bool binds, string source, string queue, string key, FieldTable arguments, Method answer)
    {
        var label = host.OrLastQueue(queue);
        return Decide(binds, source, Resource.Queue(label), queue.Length + key.Length == 0 ? label : key, arguments, answer);
    }

    /// <param name="fingerprint">Selects an existing binding by its <see cref="BindingImage.Declaration"/> instead of by the arguments,
    /// which the metadata does not keep.</param>
    public Step Decide(
        bool binds, string sourceLabel, Resource target, string key, FieldTable arguments, Method answer, string? fingerprint = null)
    {
        var from = NotDefault(sourceLabel);
        var done = new Step.Answer(answer);
        host.Check(Permission.WriteTopic, target);
        host.Check(Permission.ReadTopic, from);
        if (host.FindExchange(sourceLabel) is not { } source) return binds ? throw host.NotFound(from) : done;
        if (source.HasOwnTopic) host.Check(Permission.AlterTopicConfigs, from);
        var binding = BindingOf(source.Type, new(target.Kind, host.NameOf(target.Label)), key, arguments);
        if (fingerprint is not null)
            binding = source.Bindings.FirstOrDefault(b => (b.Target, b.Key, b.Declaration) == (binding.Target, key, fingerprint))
                ?? binding with { Declaration = fingerprint };
        var exists = source.Bindings.Contains(binding);
        if (!binds && !exists) return done; // As in RabbitMQ, even if the queue is exclusive to another connection.
        var next = target.Kind == TargetKind.Exchange ? host.FindExchange(target.Label) : null;
        if (target.Kind == TargetKind.Exchange ? next is null : host.FindQueue(target.Label) is null)
            return binds ? throw host.NotFound(target) : done;

        if (binds && exists) return done;
        var what = $"binding of {host.Describe(target)} to exchange '{sourceLabel}' with key '{key}'";
        return binds
            ? WithStandard(source, WithStandard(next, new(new ControllerCommand.Bind(source.Name, binding), what, () => done)))
            : new Step.Change(new ControllerCommand.Unbind(source.Name, binding), $"deletion of the {what}", () => done);
    }

    /// <summary>The conditions have the names and texts that <see cref="RecordMaker"/> gives to a message's headers.</summary>
    public static BindingImage BindingOf(ExchangeType type, Target target, string key, FieldTable arguments)
    {
        var match = type != ExchangeType.Headers ? null
            : new Arguments(arguments, "a binding").Text("x-match", "all", "any", "all-with-x", "any-with-x") ?? "all";
        var all = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        for (var wire = new WireReader(arguments.Bytes); wire.Remaining > 0;)
        {
            var name = Encoding.UTF8.GetString(HeaderNames.Escape(wire.ShortBytes()));
            all[name] = Field.Read(ref wire) is { Type: not 'V' } value ? FieldText.Of(value) : null;
        }

        var conditions = all.Where(
            each => match is not null && each.Key != "x-match" && (match is [.., 'x'] || each.Key is not ['x', '-', ..]));
        // Bindings with different arguments are different bindings, even if they match the same messages.
        var text = string.Concat(all.Select(each => $"{each.Key.Length}:{each.Key}{each.Value?.Length}:{each.Value}"));
        return new(
            target, key, [.. conditions.Select(each => new HeaderCondition(each.Key, each.Value))], match is "any" or "any-with-x",
            all.Count == 0 ? "" : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8));
    }

    /// <summary>First creates a standard exchange that is not in the metadata yet.</summary>
    private Step.Change WithStandard(ExchangeImage? exchange, Step.Change then) =>
        exchange is null || !Declarations.IsReserved(exchange.Label) || host.Image.Exchange(exchange.Name) is not null ? then : new(
            new ControllerCommand.DeclareExchange(exchange with { User = user }, TopicId.None),
            $"creation of {host.Describe(Resource.Exchange(exchange.Label))}", () => then);
}
