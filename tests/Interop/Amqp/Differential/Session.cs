namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>Sends steps to one broker over two connections, and records the answers. It opens a channel or a connection on demand, also
/// after the broker has closed it.</summary>
internal sealed class Session(Uri broker) : IDisposable
{
    /// <summary>No step uses this channel.</summary>
    private const ushort Observer = 9;

    private readonly RawConnection?[] _connections = new RawConnection?[2];
    private readonly Dictionary<Place, ChannelView> _channels = [];

    /// <summary>The queues that may exist, each with a connection that may use it.</summary>
    private readonly SortedDictionary<string, int> _queues = [];

    /// <summary>The queues that had ready messages at the last observation.</summary>
    private readonly HashSet<string> _backlogged = [];

    /// <summary>The answers since the start of the last step.</summary>
    private readonly List<string> _answers = [];

    /// <summary>A quorum queue of RabbitMQ counts a channel that holds the message of a get as a consumer.</summary>
    public bool IgnoresConsumers { get; set; }

    /// <summary>The number of gets that have returned a message.</summary>
    public int Gotten { get; private set; }

    public bool AwaitsConfirms => _channels.Values.Any(channel => channel.Unconfirmed.Count > 0);

    public ChannelView this[Place place] => _channels.GetValueOrDefault(place) ?? new();

    public bool HasQueue(string name) => _queues.ContainsKey(name);

    public bool HasReadyMessages(string queue) => _backlogged.Contains(queue);

    public void Run(Step step)
    {
        _answers.Clear();
        if (Call(step) is not var (reply, text)) return;
        _answers.Add($"{step.Place} {reply} {text}");
        if (reply == Method.BasicGetOk) Gotten++;
        if (reply == Method.QueueDeclareOk) _queues[(string)step["queue"]!] = step.Place.Connection;
    }

    /// <summary>Makes a round trip through each channel and queue. Returns all answers to the last step, and the queues' counts.</summary>
    /// <remarks>The answers are sorted, because channels and confirms are independent. Tags show the order of deliveries.</remarks>
    public string Observe()
    {
        foreach (var place in _channels.Keys.Where(place => place.Channel != Observer).ToList())
            if (_channels.ContainsKey(place)) Call(Steps.DeclareExchange(place, "amq.direct", new("direct"), passive: true));
        var counts = new List<string>();
        _backlogged.Clear();
        foreach (var (queue, connection) in _queues.ToList())
        {
            var answer = Call(Steps.DeclareQueue(new(connection, Observer), queue, new(), passive: true));
            if (answer is (Method.QueueDeclareOk, var text) && !text.Contains(" has 0 ", StringComparison.Ordinal)) _backlogged.Add(queue);
            if (answer is (Method.ChannelClose, ['4', '0', '4', ..])) _queues.Remove(queue);
            else counts.Add($"{(IgnoresConsumers ? answer?.Text.Split(" for ")[0] : answer?.Text)}");
        }
        return string.Concat(_answers.Order(StringComparer.Ordinal).Append(string.Join(", ", counts)).Select(line => $"      {line}\n"));
    }

    public void Dispose()
    {
        foreach (var connection in _connections) connection?.Dispose();
    }

    /// <returns>The reply, or null if the method has none or the broker has closed the channel of a step.</returns>
    private (Method Reply, string Text)? Call(Step step)
    {
        var connection = _connections[step.Place.Connection] ??= new(broker);
        if (step.Place.Channel is > 0 and <= Observer && _channels.TryAdd(step.Place, new()))
            if (Call(Steps.Open(step.Place)) is null) return null;
        connection.Send(step);
        this[step.Place].Sent(step);
        while (step.HasReply)
        {
            var (channel, fields) = connection.Receive();
            var place = step.Place with { Channel = channel };
            var method = fields.Method();
            var texts = this[place].Received(method, fields, connection, step);
            Close(place, method, connection);
            var isEvent = method is Method.BasicDeliver or Method.BasicReturn or Method.BasicAck or Method.BasicNack or Method.BasicCancel
                or Method.ChannelClose or Method.ConnectionClose;
            if (place == step.Place && (!isEvent || channel == Observer)) return (method, texts[0]);
            _answers.AddRange(texts.Select(text => $"{place} {method} {text}"));
            if (method == Method.ConnectionClose || (method == Method.ChannelClose && place == step.Place)) break;
        }
        return null;
    }

    /// <summary>Completes the closing of a channel or a connection, if the received method belongs to one.</summary>
    private void Close(Place place, Method method, RawConnection connection)
    {
        if (method is Method.ChannelClose or Method.ConnectionClose) connection.Send(new(place, method + 1, new()));
        if (method is Method.ChannelClose or Method.ChannelCloseOk) _channels.Remove(place);
        if (method is not (Method.ConnectionClose or Method.ConnectionCloseOk)) return;
        connection.Dispose();
        _connections[place.Connection] = null;
        foreach (var closed in _channels.Keys.Where(other => other.Connection == place.Connection).ToList()) _channels.Remove(closed);
    }
}
