using System.Text.Json.Nodes;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

// The methods that change queues or read their messages need a broker with an AMQP listener, and the permissions of an AMQP client.
public sealed partial class AdminClient
{
    private QueueAdmin Queues => new(_client);

    /// <summary>
    /// Returns the queues that the user is authorized to describe, along with their statistics, ordered by virtual host and name.
    /// </summary>
    /// <param name="virtualHost">The virtual host, or null for all.</param>
    public async Task<IReadOnlyList<QueueInfo>> ListQueuesAsync(string? virtualHost = null, CancellationToken cancellation = default) =>
        await Queues.ListAsync(virtualHost, name: null, cancellation).ConfigureAwait(false);

    /// <summary>Returns a queue with its arguments and statistics.</summary>
    /// <exception cref="KafkaException">The queue does not exist (<see cref="ErrorCode.ResourceNotFound"/>).</exception>
    public Task<QueueInfo> DescribeQueueAsync(
        string queue, string virtualHost = QueueAdmin.DefaultHost, CancellationToken cancellation = default) =>
        Queues.DescribeAsync(virtualHost, queue, cancellation);

    /// <summary>Declares a queue, as AMQP's <c>queue.declare</c> does.</summary>
    /// <param name="options">Null for a durable queue without arguments.</param>
    /// <returns>False if an equivalent queue already exists.</returns>
    /// <exception cref="KafkaException">An argument is invalid, or differs from the existing queue's
    /// (<see cref="ErrorCode.InvalidRequest"/>).</exception>
    public async Task<bool> DeclareQueueAsync(
        string queue, QueueOptions? options = null, string virtualHost = QueueAdmin.DefaultHost, CancellationToken cancellation = default)
    {
        options ??= new();
        var change = new TopologyChange(
            TopologyOperation.DeclareQueue, virtualHost, queue, options.IsDurable, options.AutoDelete,
            Arguments: DeclaredArguments.ToBytes(options.Arguments));
        return (await Queues.AlterAsync(change, cancellation).ConfigureAwait(false)).IsChanged;
    }

    /// <summary>Deletes a queue along with its messages and bindings.</summary>
    /// <param name="ifUnused">True to fail if the queue has consumers.</param>
    /// <param name="ifEmpty">True to fail if the queue has ready messages.</param>
    /// <returns>False if the queue does not exist.</returns>
    public async Task<bool> DeleteQueueAsync(
        string queue, bool ifUnused = false, bool ifEmpty = false, string virtualHost = QueueAdmin.DefaultHost,
        CancellationToken cancellation = default)
    {
        var change = new TopologyChange(TopologyOperation.DeleteQueue, virtualHost, queue, IfUnused: ifUnused, IfEmpty: ifEmpty);
        return (await Queues.AlterAsync(change, cancellation).ConfigureAwait(false)).IsChanged;
    }

    /// <summary>Discards a queue's ready messages and returns how many were removed. Unacknowledged messages are not affected.</summary>
    /// <inheritdoc cref="DescribeQueueAsync"/>
    public async Task<long> PurgeQueueAsync(
        string queue, string virtualHost = QueueAdmin.DefaultHost, CancellationToken cancellation = default)
    {
        var change = new TopologyChange(TopologyOperation.PurgeQueue, virtualHost, queue);
        return (await Queues.AlterAsync(change, cancellation).ConfigureAwait(false)).Messages;
    }

    /// <summary>Returns the ready messages at the head of a queue without removing them or marking them as redelivered.</summary>
    /// <param name="count">The maximum number of messages to return. The broker also stops at 10,000 messages, 8 MiB or 8 seconds.</param>
    /// <inheritdoc cref="DescribeQueueAsync"/>
    public async Task<IReadOnlyList<QueuedMessage>> PeekQueueAsync(
        string queue, int count = 1, string virtualHost = QueueAdmin.DefaultHost, CancellationToken cancellation = default) =>
        await Queues.PeekAsync(virtualHost, queue, count, cancellation).ConfigureAwait(false);

    /// <summary>
    /// Moves the ready messages of a queue to another queue and returns how many were moved. A message leaves the source only after the
    /// target has stored it, so a failover can duplicate a message but not lose it.
    /// </summary>
    /// <param name="maxMessages">The maximum number of messages to move, or null for all messages that are ready when the move
    /// begins.</param>
    /// <exception cref="KafkaException">A queue does not exist, or the target rejects a message. The remaining messages stay in the
    /// source.</exception>
    public Task<long> MoveMessagesAsync(
        string source, string target, long? maxMessages = null, string virtualHost = QueueAdmin.DefaultHost,
        CancellationToken cancellation = default) => Queues.MoveAsync(virtualHost, source, target, maxMessages, cancellation);

    /// <summary>Publishes a message to an AMQP exchange, and waits until its queues have stored it. It is not retried.</summary>
    /// <param name="exchange">The exchange name, or an empty string for the default exchange, which routes by queue name.</param>
    /// <param name="properties">The properties, as in <see cref="QueuedMessage.Properties"/>.</param>
    /// <returns>False if the message could not be routed to any queue.</returns>
    /// <exception cref="KafkaException">The exchange does not exist, or a queue rejects the message.</exception>
    public Task<bool> PublishAsync(
        string exchange, string routingKey, byte[] body, JsonObject? properties = null, string virtualHost = QueueAdmin.DefaultHost,
        CancellationToken cancellation = default) =>
        Queues.PublishAsync(new(virtualHost, exchange, routingKey, DeclaredArguments.ToBytes(properties), body), cancellation);

    /// <summary>Returns the AMQP connections of all brokers. Requires the Describe permission on the cluster.</summary>
    /// <param name="virtualHost">The virtual host, or null for all.</param>
    public async Task<IReadOnlyList<ConnectionInfo>> ListConnectionsAsync(
        string? virtualHost = null, CancellationToken cancellation = default) =>
        (await new ConnectionAdmin(_client).ListAsync(virtualHost, cancellation).ConfigureAwait(false))
        .ConvertAll(each => ConnectionAdmin.InfoOf(each.Broker, each.Connection));

    /// <summary>
    /// Closes an AMQP connection, which requeues its unacknowledged messages. Requires the Alter permission on the cluster.
    /// </summary>
    /// <param name="name">A <see cref="ConnectionInfo.Name"/>.</param>
    /// <param name="reason">The text sent to the client with reply code 320.</param>
    /// <returns>False if the connection does not exist.</returns>
    public Task<bool> CloseConnectionAsync(
        string name, string reason = ConnectionAdmin.DefaultReason, CancellationToken cancellation = default) =>
        new ConnectionAdmin(_client).CloseAsync(name, reason, cancellation);
}
