using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Gateway.Subscriptions;

/// <summary>The unconfirmed deliveries of a subscription, which decide whether it may get another one. It has no clock.</summary>
/// <remarks>Oldest ≤ Next. Each delivery before Oldest is confirmed, and Oldest itself is not, unless it equals Next.</remarks>
/// <typeparam name="T">What the source needs to settle a record.</typeparam>
internal sealed class DeliveryWindow<T>(int credit)
{
    /// <summary>The last delivery may exceed this limit.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>Limits the distance from the oldest unconfirmed delivery, because a consumer remembers each later offset.</summary>
    public const int MaxSpan = 100_000;

    private readonly Dictionary<long, (T Item, int SizeBytes)> _unconfirmed = [];
    private long _bytes;

    /// <summary>The number of the next delivery.</summary>
    public long Next { get; private set; }

    public long Oldest { get; private set; }

    /// <summary>The number of further deliveries, if they are small.</summary>
    public int Room => _bytes >= MaxBytes ? 0 : (int)Math.Min(credit - _unconfirmed.Count, MaxSpan - (Next - Oldest));

    /// <returns>The number of the delivery.</returns>
    public long Add(T item, int sizeBytes)
    {
        _unconfirmed.Add(Next, (item, sizeBytes));
        _bytes += sizeBytes;
        return Next++;
    }

    /// <returns>False if the delivery is already confirmed, or was never sent.</returns>
    public bool TryConfirm(long number, [MaybeNullWhen(false)] out T item)
    {
        var isFound = _unconfirmed.Remove(number, out var found);
        item = found.Item;
        _bytes = _bytes - found.SizeBytes;
        while (Oldest < Next && !_unconfirmed.ContainsKey(Oldest)) Oldest++;
        return isFound;
    }
}
