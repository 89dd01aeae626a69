namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>What a client knows about its channel, which has at most one consumer.</summary>
internal sealed class ChannelView
{
    /// <summary>The consumer tag of each delivery, or null for a <c>basic.get</c>.</summary>
    private readonly Dictionary<long, string?> _consumers = [];

    /// <summary>The priority property of each delivery as text, or null if it has none.</summary>
    private readonly Dictionary<long, string?> _priorities = [];

    /// <summary>The deliveries that the open transaction has settled.</summary>
    private readonly List<long> _uncommitted = [];
    private long _published;
    private short _globalLimit;
    private bool _consumerAcknowledges;

    public bool Confirms { get; private set; }

    public bool IsTransactional { get; private set; }

    public bool HasConsumer { get; private set; }

    /// <summary>The tag of the channel's latest consumer.</summary>
    public string ConsumerTag { get; private set; } = Steps.FirstTag;

    /// <summary>The tag for the next <c>basic.consume</c>. It is a new one while a cancelled consumer may have unsettled deliveries,
    /// because RabbitMQ adds those to the prefetch credit of any later consumer with the same tag.</summary>
    public string NextConsumerTag => HasConsumer || Unsettled.Count == 0 ? ConsumerTag : $"{ConsumerTag}+";

    public bool HasGlobalLimit => _globalLimit > 0;

    public bool IsAtGlobalLimit => HasGlobalLimit && Unsettled.Count >= _globalLimit;

    public List<long> Unconfirmed { get; } = [];

    public List<long> Unsettled { get; } = [];

    /// <summary>True if the channel holds messages of gets. RabbitMQ counts them against a global prefetch limit that is set meanwhile,
    /// even after they are settled.</summary>
    public bool HoldsGotten => Unsettled.Exists(tag => _consumers[tag] is null);

    /// <summary>True if the channel holds messages of several consumers, or of gets and a consumer. RabbitMQ recovers and rejects
    /// them one consumer at a time, and therefore out of order.</summary>
    public bool HoldsMixedDeliveries => Unsettled.DistinctBy(tag => _consumers[tag]).Count() > 1;

    public bool HoldsMixedPriorities => Unsettled.DistinctBy(tag => _priorities[tag]).Count() > 1;

    public void Sent(Step step)
    {
        if (step.Method == Method.BasicPublish && Confirms) Unconfirmed.Add(++_published);
        if (step.Method == Method.BasicQos) _globalLimit = step["global"] is true && step["count"] is short count ? count : default;
        if (step.Method == Method.BasicRecover) Unsettled.Clear();
        if (step["tag"] is long tag) _uncommitted.AddRange(Remove(Unsettled, tag, step["multiple"] is true));
        if (step.Method == Method.TxRollback && IsTransactional) Unsettled.AddRange(_uncommitted);
        if (!IsTransactional || step.Method is Method.TxCommit or Method.TxRollback) _uncommitted.Clear();
    }

    /// <summary>Returns the fields as text, without the explanation of an error. A confirm gives one text for each message.</summary>
    /// <param name="step">The step that waits for its reply.</param>
    public string[] Received(Method method, FieldReader fields, RawConnection connection, Step step)
    {
        Confirms |= method == Method.ConfirmSelectOk;
        IsTransactional |= method == Method.TxSelectOk;
        if (method == Method.BasicConsumeOk)
        {
            HasConsumer = true;
            _consumerAcknowledges = step["noAck"] is false;
        }

        if (method == Method.BasicConsumeOk && step["consumer"] is string consumer) ConsumerTag = consumer;
        if (method is Method.BasicCancel or Method.BasicCancelOk) HasConsumer = false;
        return method switch
        {
            Method.BasicAck or Method.BasicNack =>
                [.. Remove(Unconfirmed, fields.Number(8), fields.Flag()).Select(tag => $"{tag}").DefaultIfEmpty("of no message")],
            Method.ChannelClose or Method.ConnectionClose => [$"{Code()} for {fields.Method()}"],
            Method.BasicReturn => [$"{Code()} {Message()}"],
            Method.BasicDeliver => [Delivery(fields.ShortText(), _consumerAcknowledges)],
            Method.BasicGetOk => [$"{Delivery(null, step["noAck"] is false)} left={fields.Number(4)}"],
            Method.QueueDeclareOk => [$"{fields.ShortText()} has {fields.Number(4)} for {fields.Number(4)}"],
            _ => [Convert.ToHexString(fields.Rest())],
        };

        long Code() => (Code: fields.Number(2), Text: fields.ShortText()).Code;

        string Message() => $"exchange={fields.ShortText()} key={fields.ShortText()} {connection.ReceiveContent()}";

        string Delivery(string? consumer, bool acknowledges)
        {
            var tag = fields.Number(8);
            if (acknowledges) Unsettled.Add(tag);
            _consumers[tag] = consumer;
            var text = $"consumer={consumer} tag={tag} redelivered={fields.Flag()} {Message()}";
            _priorities[tag] = Array.Find(text.Split(' '), part => part.StartsWith("Priority=", StringComparison.Ordinal));
            return text;
        }
    }

    private static List<long> Remove(List<long> tags, long last, bool multiple)
    {
        var removed = tags.FindAll(tag => tag == last || (multiple && (tag < last || last == 0)));
        tags.RemoveAll(removed.Contains);
        return removed;
    }
}
