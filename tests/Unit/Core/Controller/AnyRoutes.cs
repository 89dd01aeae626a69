using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;
using FsCheck;
using FsCheck.Fluent;
using static ActorBroker.Core.Controller.ControllerCommand;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>Commands that change queues, exchanges and bindings. They use few names, so that they often meet.</summary>
internal static class AnyRoutes
{
    public static readonly RecordCopy Delayed = RecordCopy.Of(default, 0, default, default, [new(DeliveryHeaders.After, "5"u8.ToArray())]);

    private static long _lastId = 1L << 40;

    public static Gen<ControllerCommand> One =>
        from name in Gen.Elements("a", "b", "e")
        from other in Gen.Elements("a", "b", "e")
        from target in Gen.Elements(other, "queue:" + other, "exchange:" + other)
        from flag in Gen.Elements(false, true)
        from home in Gen.Elements(-1, 0, 1)
        from command in Gen.Elements<ControllerCommand>(
            Queue(name, home), new DeleteQueue(name, NewId()), Fanout(name, flag, delays: home == 0, alternate: home == 1 ? other : null),
            new DeleteExchange(name, flag), Bound(name, target), Bound(other, target), Bound(name, target, flag ? "key" : ""),
            new Unbind(name, Bound(name, target).Binding), new DeleteTopics([new(name, TopicId.None), new(other, TopicId.None)]),
            flag ? AutoCreate(name) : new CreateTopics([NewTopic.Named(name, NewId())]), Queue(name) with { MayAdopt = true },
            Inbox(name, flag ? ExchangeType.Fanout : ExchangeType.Topic), Inbox(name, ExchangeType.Fanout, alternate: other),
            Inbox(name, ExchangeType.Fanout, alternate: null, target), new ChangeTopicKind(name, TopicKind.Plain, ""),
            new ChangeConfigs([new(ConfigResource.Topic(name), [], Replace: true)]),
            new ChangePolicy("/", name, flag ? null : new("/", name, other, "all", home, """{"max-length":1,"alternate-exchange":"e"}""")))
        select command;

    public static DeclareQueue Queue(string name, int home = -1) =>
        new(new(name, NewId(), "/", name, new(home), "u", Owner: home > 0 ? $"connection-{home}" : "", new(), ""));

    public static DeclareExchange Fanout(string name, bool autoDelete = false, bool delays = false, string? alternate = null) => new(
        new(
            name, "/", name, ExchangeType.Fanout, alternate is null ? null : new(TargetKind.Exchange, alternate), IsDurable: true,
            autoDelete, IsInternal: false, delays, "u", ""),
        NewId());

    public static Bind Bound(string exchange, string target, string key = "") => new(exchange, BindingImage.Of(new(target, key)));

    /// <param name="bindings">The bindings as text.</param>
    public static CreateInbox Inbox(
        string name, ExchangeType type = ExchangeType.Fanout, string? alternate = null, params string[] bindings) =>
        new(NewTopic.Named(name, NewId()), type, alternate, [.. bindings.Select(text => BindingOf(text, type))], MayAdopt: true)
        {
            User = "alice",
        };

    public static CreateTopics AutoCreate(string name, int partitions = -1) =>
        new([NewTopic.Named(name, NewId(), partitions)]) { Roles = [new(name, TopicRole.AutoCreated)] };

    private static BindingImage BindingOf(string text, ExchangeType type) =>
        Binding.Read(text, type, out var binding) is { } problem ? throw new FormatException(problem) : BindingImage.Of(binding!);

    /// <summary>The ids are even, because a scheduled topic takes the next one.</summary>
    private static TopicId NewId() => new((UInt128)Interlocked.Add(ref _lastId, 2));
}
