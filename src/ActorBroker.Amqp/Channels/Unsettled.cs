using ActorBroker.Amqp.Wire;

namespace ActorBroker.Amqp.Channels;

/// <summary>Numbers the deliveries of a channel, and keeps those that the client must acknowledge.</summary>
internal sealed class Unsettled<T>
{
    private readonly Dictionary<long, T> _byTag = [];
    private readonly List<T> _taken = [];
    private long _last;

    /// <summary>No delivery below this tag is unsettled.</summary>
    private long _oldest = 1;

    public Dictionary<long, T>.ValueCollection All => _byTag.Values;

    /// <summary>Returns the tag of a delivery that needs no acknowledgement.</summary>
    public long Skip() => ++_last;

    /// <summary>The tag of the next delivery.</summary>
    public long Next => _last + 1;

    /// <summary>Undoes <see cref="Take"/> for one delivery.</summary>
    public void Restore(long tag, T delivery)
    {
        _oldest = Math.Min(_oldest, tag);
        _byTag.Add(tag, delivery);
    }

    public long Add(T delivery)
    {
        if (_byTag.Count == 0) _oldest = _last + 1;
        _byTag.Add(++_last, delivery);
        return _last;
    }

    /// <summary>Removes deliveries, and returns them in their order. The list is valid until the next call.</summary>
    /// <param name="multiple">True for all deliveries up to the tag. The tag 0 then means all deliveries.</param>
    public List<T> Take(long tag, bool multiple)
    {
        if (multiple && tag == 0) tag = _last;
        else if (!_byTag.ContainsKey(tag)) throw ReplyCode.PreconditionFailed.Because($"unknown delivery tag {(ulong)tag}");
        _taken.Clear();
        for (var each = multiple ? _oldest : tag; each <= tag && _byTag.Count > 0; each++)
            if (_byTag.Remove(each, out var delivery)) _taken.Add(delivery);
        if (multiple || tag == _oldest) _oldest = tag + 1;
        return _taken;
    }
}
