using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Server.Commands;

/// <summary><c>exchanges</c>: topics whose records the broker sends on to the topics that are bound to them.</summary>
internal static class ExchangesCommands
{
    private static readonly string[] Columns = ["EXCHANGE", "TYPE", "TOPIC", "RECORDS"];

    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var exchange = Names.One("EXCHANGE", "The name, to which clients produce");
        var type = new Option<string>("--type") { Required = true, Description = "How records are compared with bindings" };
        type.AcceptOnlyFromAmong([.. Exchange.TypeNames]);
        var alternate = new Option<string?>("--alternate") { Description = "The topic for records that match no binding", HelpName = "TOPIC" };
        var partitions = new Option<int>("--partitions") { DefaultValueFactory = _ => -1, Description = "Number of partitions; default: num.partitions of the broker" };
        var factor = new Option<short>("--replication-factor")
        {
            DefaultValueFactory = _ => -1,
            Description = "Number of replicas; default: default.replication.factor of the broker",
        };
        var config = new Option<string[]>("--config") { Description = "KEY=VALUE of the configuration, as of topics; may be repeated" };
        var command = new Command("create", "Create an exchange") { type, alternate, partitions, factor, config };
        exchange.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var name = exchange.Single(parsed)!;
            var options = new TopicOptions { Partitions = parsed.GetValue(partitions), ReplicationFactor = parsed.GetValue(factor) };
            foreach (var (key, value) in KeyValues.Parse(config.Name, parsed.GetValue(config))) options.Configs[key] = value;
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new ExchangeAdmin(client).CreateAsync(
                name, (ExchangeType)Exchange.TypeNames.IndexOf(parsed.GetValue(type)!), parsed.GetValue(alternate), options, cancellation);
            cluster.Output(parsed, io).Result(new { exchange = name, created = true }, $"Created exchange {name}.");
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command List(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var command = new Command("list", "List all exchanges and their bindings");
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var exchanges = await new ExchangeAdmin(client).ListAsync(cancellation);
            cluster.Output(parsed, io).Rows(Columns, exchanges.OrderBy(e => e.Key, StringComparer.Ordinal).SelectMany(e => RowsOf(e.Key, e.Value)));
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Bind(CommandIo io) => Change(
        io, "bind", "Send the records of an exchange that match to a topic, or to another exchange", isBound: true);

    public static Command Unbind(CommandIo io) => Change(io, "unbind", "Remove a binding, given as for bind", isBound: false);

    public static Command Delete(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var exchange = Names.One("EXCHANGE", "Its name");
        var command = new Command("delete", "Delete an exchange, but not the topics that are bound to it");
        exchange.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var name = exchange.Single(parsed)!;
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new ExchangeAdmin(client).DeleteAsync(name, cancellation);
            cluster.Output(parsed, io).Result(new { exchange = name, deleted = true }, $"Deleted exchange {name}.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Change(CommandIo io, string verb, string description, bool isBound)
    {
        var cluster = new ClusterFlags();
        var exchange = new Argument<string>("EXCHANGE") { Description = "Its name" };
        var topic = new Argument<string>("TOPIC") { Description = "The topic that gets the records, or the path of an actor" };
        var key = new Option<string?>("--key") { Description = "The routing key, or for the type topic a pattern such as orders.*.paid or eu.#" };
        var header = new Option<string[]>("--header") { Description = "A header of the records; may be repeated", HelpName = "NAME[=VALUE]" };
        var any = new Option<bool>("--any") { Description = "One of the headers is enough" };
        var command = new Command(verb, description) { exchange, topic, key, header, any };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (name, target) = (parsed.GetValue(exchange)!, parsed.GetValue(topic)!);
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var exchanges = new ExchangeAdmin(client);
            var found = await exchanges.DescribeAsync(name, cancellation);
            var headers = parsed.GetValue(header) ?? [];
            var (hasKey, hasHeaders) = (parsed.GetValue(key) is not null, headers.Length > 0);
            if (found.Type switch { ExchangeType.Headers => hasKey, ExchangeType.Fanout => hasHeaders, _ => hasHeaders || !hasKey })
                throw new InvalidDataException($"{name} has the type {Exchange.TypeNames[(int)found.Type]}: "
                    + (found.Type switch { ExchangeType.Headers => $"give {header.Name}", ExchangeType.Fanout => "it needs no headers", _ => $"give {key.Name}" }));
            var binding = new Binding(
                target, parsed.GetValue(key) ?? "",
                [.. headers.Select(h => h.Split('=', 2)).Select(h => new HeaderCondition(h[0], h.ElementAtOrDefault(1)))],
                parsed.GetValue(any));
            if (!await exchanges.ChangeAsync(name, found, binding, isBound, cancellation))
            {
                io.Fail($"{name} has no such binding. See: actorbroker exchanges list");
                return ExitCode.Failed;
            }
            if (isBound && Exchange.IsActor(target))
                io.Warn($"{target} is an actor of the program in which the broker runs. While it does not exist, {name} sends no records, also not to topics.");
            cluster.Output(parsed, io).Result(
                new { exchange = name, topic = target, bound = isBound },
                isBound ? $"Records of {name} go to {target}." : $"Removed a binding of {name} to {target}.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static IEnumerable<object?[]> RowsOf(string name, Exchange exchange)
    {
        var type = Exchange.TypeNames[(int)exchange.Type];
        foreach (var binding in exchange.Bindings)
        {
            var records = binding.ToText(exchange.Type)[binding.Target.Length..].TrimStart('?');
            if (records.Length == 0) records = exchange.Type == ExchangeType.Fanout ? "all" : "without a key";
            yield return [name, type, binding.Target, records];
        }
        if (exchange.Alternate is not null || exchange.Bindings.IsEmpty) yield return [name, type, exchange.Alternate, exchange.Alternate is null ? null : "others"];
    }
}
