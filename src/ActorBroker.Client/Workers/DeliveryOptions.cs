using System.Runtime.CompilerServices;

namespace ActorBroker.Client;

/// <summary>How records are delivered to actors, in any kind of group. Values must be positive.</summary>
public abstract record DeliveryOptions
{
    private protected DeliveryOptions()
    {
    }

    /// <summary>The actor gets <c>ConsumerController.Delivery&lt;Record&lt;T&gt;&gt;</c>, with key, headers and timestamp, instead of
    /// <c>ConsumerController.Delivery&lt;T&gt;</c>.</summary>
    public bool DeliversRecords { get; init; }

    /// <summary>Where a new group starts. Null: as the client's <c>auto.offset.reset</c> says.</summary>
    public OffsetReset? OffsetReset { get; init; }

    /// <summary>A worker that has not confirmed a record after this time has failed. It is stopped, but a call for which it waits may go
    /// on. The log has a warning after 30 seconds.</summary>
    public TimeSpan ConfirmTimeout { get; init => field = Positive(value); } = TimeSpan.FromMinutes(5);

    internal TimeoutException Timeout() => new($"The worker did not confirm the record within {ConfirmTimeout}");

    private protected static T Positive<T>(T value, [CallerMemberName] string option = "")
        where T : struct, IComparable<T>
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, default, option);
        return value;
    }
}
