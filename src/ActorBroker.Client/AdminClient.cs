using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

/// <summary>Manages topics, configs, groups, queues, exchanges, mirrors and ACLs. This class is thread-safe.</summary>
/// <remarks>
/// Each method retries its requests for up to <c>default.api.timeout.ms</c>. It throws an <see cref="IOException"/> if no broker responds,
/// and a <see cref="KafkaException"/> if the broker rejects the request, for example because the user is not authorized.
/// </remarks>
public sealed partial class AdminClient
{
    private readonly KafkaClient _client;
    private readonly TopicAdmin _topics;
    private readonly ConfigAdmin _configs;
    private readonly GroupAdmin _groups;
    private readonly ExchangeAdmin _exchanges;
    private readonly AclAdmin _acls;

    internal AdminClient(KafkaClient client)
    {
        _client = client;
        _topics = new(client);
        _configs = new(client);
        _groups = new(client);
        _exchanges = new(client);
        _acls = new(client);
    }

    /// <summary>Returns the sorted names of the topics that the user is authorized to describe, excluding internal topics.</summary>
    public async Task<IReadOnlyList<string>> ListTopicsAsync(CancellationToken cancellation = default) =>
    [
        .. (await _topics.AllAsync(cancellation).ConfigureAwait(false))
            .Where(topic => !topic.IsInternal).Select(topic => topic.Name).OfType<string>().Order(StringComparer.Ordinal),
    ];

    /// <summary>Creates a topic if it does not already exist. Every application instance can safely call this method at startup.</summary>
    /// <param name="options">The partitions, replicas and configs, or null for the broker's defaults.</param>
    /// <returns>False if the topic already exists, in which case it is left unchanged even if the options differ.</returns>
    public Task<bool> CreateTopicAsync(string topic, TopicOptions? options = null, CancellationToken cancellation = default) =>
        IsNewAsync(_topics.CreateAsync((options ?? new()).RequestFor(topic), cancellation));

    /// <summary>Returns the partitions of a topic with their leaders and replicas.</summary>
    /// <exception cref="TopicNotFoundException">The topic does not exist.</exception>
    public async Task<TopicInfo> DescribeTopicAsync(string topic, CancellationToken cancellation = default)
    {
        var metadata = await _topics.ListAsync([topic], cancellation).ConfigureAwait(false);
        if (metadata.Topic(topic) is null or { ErrorCode: ErrorCode.UnknownTopicOrPartition }) throw new TopicNotFoundException(topic);
        var found = metadata.RequireTopic(topic);
        var partitions = Array.ConvertAll(found.Partitions, each => new PartitionInfo(
            each.Index, each.LeaderId.IsNone ? null : each.LeaderId.Value, IdsOf(each.ReplicaNodes), IdsOf(each.IsrNodes)));
        return new(topic, found.TopicId, partitions) { Kind = found.Kind, Owner = found.Owner.Length == 0 ? null : found.Owner };
    }

    /// <summary>
    /// Converts a managed topic to a plain topic, which the broker no longer protects. The topic keeps its records and all configs except
    /// <c>retention.consumed</c>. If a queue owns the topic, the queue is deleted; if an exchange owns it, the exchange loses its inbox and
    /// position.
    /// </summary>
    /// <inheritdoc cref="DescribeTopicAsync"/>
    public Task RemoveTopicKindAsync(string topic, CancellationToken cancellation = default) =>
        _topics.SetKindAsync(topic, TopicKind.Plain, owner: "", cancellation);

    /// <summary>Protects an existing topic as a journal, snapshot store, changelog or repartition topic. The topic must already have the
    /// configs that the kind requires.</summary>
    /// <param name="owner">The owner name to show in error messages.</param>
    /// <inheritdoc cref="DescribeTopicAsync"/>
    public Task SetTopicKindAsync(string topic, TopicKind kind, string owner, CancellationToken cancellation = default) =>
        _topics.SetKindAsync(topic, kind, owner, cancellation);

    /// <summary>Adds partitions to a topic. Existing keys may then map to different partitions.</summary>
    /// <param name="total">The new number of partitions.</param>
    /// <inheritdoc cref="DescribeTopicAsync"/>
    public Task CreatePartitionsAsync(string topic, int total, CancellationToken cancellation = default) =>
        _topics.AddPartitionsAsync(topic, total, cancellation);

    /// <summary>Deletes a topic and all its records. The broker rejects this for a managed topic.</summary>
    /// <inheritdoc cref="DescribeTopicAsync"/>
    public Task DeleteTopicAsync(string topic, CancellationToken cancellation = default) => _topics.DeleteAsync(topic, cancellation);

    /// <summary>Returns all configs of a resource by name, including those that have their default value.</summary>
    /// <param name="name">The topic name, group name or broker ID. An empty broker ID selects the cluster-wide defaults.</param>
    /// <inheritdoc cref="DescribeTopicAsync"/>
    public async Task<IReadOnlyDictionary<string, ConfigEntry>> DescribeConfigsAsync(
        ConfigResourceType type, string name, CancellationToken cancellation = default) =>
        (await _configs.DescribeAsync(type, name, cancellation).ConfigureAwait(false))
        .ToDictionary(config => config.Name, config => new ConfigEntry(config.Value, config.ConfigSource));

    /// <summary>Atomically updates the specified configs of a resource, leaving its other configs unchanged.</summary>
    /// <param name="changes">The new values, keyed by name. A null value restores the default.</param>
    /// <inheritdoc cref="DescribeConfigsAsync"/>
    public Task AlterConfigsAsync(
        ConfigResourceType type, string name, Dictionary<string, string?> changes, CancellationToken cancellation = default) =>
        _configs.AlterAsync(
            type, name,
            [.. changes.Select(change => new IncrementalAlterConfigsRequest.Config(
                change.Key, change.Value is null ? ConfigOperation.Delete : ConfigOperation.Set, change.Value))],
            cancellation);

    /// <summary>Returns the exchanges whose configs the user is authorized to describe, keyed by name.</summary>
    public async Task<IReadOnlyDictionary<string, Exchange>> ListExchangesAsync(CancellationToken cancellation = default) =>
        await _exchanges.ListAsync(cancellation).ConfigureAwait(false);

    /// <summary>
    /// Creates an exchange backed by a topic whose records the broker routes. If an AMQP client has already declared the exchange, only the
    /// topic is added. An auto-created topic with the same name is adopted.
    /// </summary>
    /// <param name="alternate">The topic for records that match no binding. If null, such records are not forwarded.</param>
    /// <param name="bindings">The initial bindings. An adopted topic may already contain records, which are routed immediately, so adoption
    /// requires either bindings or <paramref name="alternate"/>.</param>
    /// <returns>False if an exchange with this name and type already exists, in which case only the missing bindings are added.</returns>
    /// <exception cref="InvalidDataException">The name is in use by a topic that can't be adopted, or by an exchange of a different
    /// type.</exception>
    public async Task<bool> CreateExchangeAsync(
        string exchange, ExchangeType type, string? alternate = null, TopicOptions? options = null,
        IReadOnlyList<Binding>? bindings = null, CancellationToken cancellation = default)
    {
        bindings ??= [];
        var request = new CreateExchangeRequest((options ?? new()).RequestFor(exchange), type, alternate, [.. bindings]);
        try
        {
            await _exchanges.CreateAsync(request, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.TopicAlreadyExists)
        {
            var found = await _exchanges.TryFindAsync(exchange, cancellation).ConfigureAwait(false);
            if (found is not { HasTopic: true }) throw new InvalidDataException(refusal.Message, refusal);
            if (found.Type != type) throw new InvalidDataException($"Exchange '{exchange}' already exists with type {found.Type}");
        }
        foreach (var binding in bindings) await BindAsync(exchange, binding, cancellation).ConfigureAwait(false);
        return false;
    }

    /// <summary>Returns the type and the bindings of an exchange.</summary>
    /// <exception cref="InvalidDataException">The exchange does not exist.</exception>
    public Task<Exchange> DescribeExchangeAsync(string exchange, CancellationToken cancellation = default) =>
        _exchanges.DescribeAsync(exchange, cancellation);

    /// <summary>Makes an exchange forward matching records to a topic, for example with <c>new Binding("invoices", "orders.*.paid")</c>.
    /// Does nothing if the binding exists.</summary>
    /// <inheritdoc cref="DescribeExchangeAsync"/>
    public Task BindAsync(string exchange, Binding binding, CancellationToken cancellation = default) =>
        ChangeAsync(exchange, binding, isBound: true, cancellation);

    /// <summary>Removes a binding from an exchange.</summary>
    /// <returns>False if the exchange has no such binding.</returns>
    /// <inheritdoc cref="DescribeExchangeAsync"/>
    public Task<bool> UnbindAsync(string exchange, Binding binding, CancellationToken cancellation = default) =>
        ChangeAsync(exchange, binding, isBound: false, cancellation);

    /// <summary>Deletes an exchange, but not the topics that are bound to it.</summary>
    /// <inheritdoc cref="DescribeExchangeAsync"/>
    public Task DeleteExchangeAsync(string exchange, CancellationToken cancellation = default) =>
        _exchanges.DeleteAsync(exchange, cancellation);

    /// <summary>Returns the ACLs that match a filter.</summary>
    /// <param name="filter">The filter, or null for all ACLs.</param>
    public async Task<IReadOnlyList<Acl>> ListAclsAsync(AclFilter? filter = null, CancellationToken cancellation = default) =>
        await _acls.ListAsync(filter ?? AclFilter.All, cancellation).ConfigureAwait(false);

    /// <summary>Creates the ACLs. Existing ACLs are left unchanged.</summary>
    public Task CreateAclsAsync(IReadOnlyCollection<Acl> acls, CancellationToken cancellation = default) =>
        _acls.CreateAsync(acls, cancellation);

    /// <returns>Deletes the ACLs that match a filter, and returns them.</returns>
    public async Task<IReadOnlyList<Acl>> DeleteAclsAsync(AclFilter filter, CancellationToken cancellation = default) =>
        await _acls.DeleteAsync([filter], cancellation).ConfigureAwait(false);

    private async Task<bool> ChangeAsync(string exchange, Binding binding, bool isBound, CancellationToken cancellation)
    {
        var found = await _exchanges.DescribeAsync(exchange, cancellation).ConfigureAwait(false);
        return await _exchanges.ChangeAsync(exchange, found, binding, isBound, cancellation).ConfigureAwait(false);
    }

    private static async Task<bool> IsNewAsync(Task creating)
    {
        try
        {
            await creating.ConfigureAwait(false);
            return true;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAlreadyExists)
        {
            return false;
        }
    }

    private static int[] IdsOf(BrokerId[] brokers) => Array.ConvertAll(brokers, broker => broker.Value);
}
