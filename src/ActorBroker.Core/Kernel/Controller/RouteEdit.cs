using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Controller;

/// <summary>Collects the events of a change of routes, with the deletions that follow from the change.</summary>
/// <remarks>Bindings are removed before their target, because the journal may commit only the first part of a long decision. A binding that
/// outlived its target would send records to a new target of the same name.</remarks>
internal sealed class RouteEdit(MetadataImage image)
{
    private readonly ImmutableArray<MetadataEvent>.Builder _events = ImmutableArray.CreateBuilder<MetadataEvent>();

    /// <summary>The exchanges that have lost a binding. Recursion would overflow the stack on a long chain of exchanges.</summary>
    private readonly Queue<string> _unbound = new();

    /// <summary>The image after the events so far.</summary>
    public MetadataImage Image { get; private set; } = image;

    public void Add(MetadataEvent change)
    {
        Image = Image.Apply(change);
        _events.Add(change);
    }

    /// <summary>Deletes the auto-delete exchanges that have lost their last binding, and returns all events.</summary>
    public ImmutableArray<MetadataEvent> Finish()
    {
        while (_unbound.TryDequeue(out var name))
            if (Image.Exchange(name) is { AutoDelete: true, HasOwnTopic: false, Bindings.IsEmpty: true } unused) Delete(unused);
        return _events.DrainToImmutable();
    }

    public void Delete(TopicImage topic)
    {
        UnbindAll(new(TargetKind.Topic, topic.Name));
        UnbindOwner(topic);
        Add(new MetadataEvent.TopicDeleted(topic.Id));
    }

    /// <summary>Makes a topic plain. It keeps its records, but its queue is deleted, as is an undeclared exchange.</summary>
    public void Release(TopicImage topic)
    {
        // Without the owner's position, any group that has read to the end would make retention delete the owner's backlog.
        var resource = ConfigResource.Topic(topic.Name);
        var removal = ImmutableSortedDictionary<string, string?>.Empty.Add(TopicConfigs.RetentionConsumed, null);
        if (Image.ConfigsOf(resource).ContainsKey(TopicConfigs.RetentionConsumed)) Add(new MetadataEvent.ConfigChanged(resource, removal));
        UnbindOwner(topic);
        Add(new MetadataEvent.TopicRoleChanged(topic.Id, TopicRole.Plain));
    }

    public void Delete(QueueImage queue)
    {
        UnbindAll(new(TargetKind.Queue, queue.Name));
        if (queue.IsDurable) Delete(Image.Topics[queue.Name]);
        else Add(new MetadataEvent.QueueDeleted(queue.Name));
    }

    public void Delete(ExchangeImage exchange)
    {
        UnbindAll(new(TargetKind.Exchange, exchange.Name));
        if (exchange.HasOwnTopic) Delete(Image.Topics[exchange.Name]);
        if (exchange.IsDeclared) Add(new MetadataEvent.ExchangeDeleted(exchange.Name));
        if (exchange.DelayTopic is { } inbox) Delete(Image.Topics[inbox]);
    }

    public void Unbind(ExchangeImage exchange, BindingImage binding)
    {
        Add(new MetadataEvent.BindingChanged(exchange.Name, binding, IsBound: false));
        _unbound.Enqueue(exchange.Name);
    }

    private void UnbindOwner(TopicImage topic)
    {
        if (Image.Queue(topic.Name) is { IsDurable: true }) UnbindAll(new(TargetKind.Queue, topic.Name));
        if (Image.Exchange(topic.Name) is { IsDeclared: false }) UnbindAll(new(TargetKind.Exchange, topic.Name));
    }

    private void UnbindAll(Target target)
    {
        foreach (var route in Image.Routes.To(target))
        {
            var exchange = Image.Exchange(route.Exchange)!;
            if (route.Binding is { } binding) Unbind(exchange, binding);
            else Add(new MetadataEvent.InboxChanged(exchange.Name, exchange.Type, Alternate: null) { User = exchange.TopicUser });
        }
    }
}
