using System.Runtime.CompilerServices;

namespace ActorBroker.Client;

/// <summary>Options for delivering records to actors, common to all group types. Values must be positive.</summary>
public abstract record DeliveryOptions
{
    private protected DeliveryOptions()
    {
    }

    /// <summary>What happens to a record that can't be deserialized, or whose worker fails. By default, it is retried until it
    /// succeeds.</summary>
    public FailurePolicy FailurePolicy { get; init => field = value ?? throw new ArgumentNullException(nameof(value)); } =
        FailurePolicy.Retry;

    /// <summary>
    /// If true, the actor receives <c>ConsumerController.Delivery&lt;Record&lt;T&gt;&gt;</c>, with the key, headers and timestamp, instead
    /// of <c>ConsumerController.Delivery&lt;T&gt;</c>.
    /// </summary>
    public bool DeliversRecords { get; init; }

    /// <summary>Where a new group starts, or null for the client's <c>auto.offset.reset</c>.</summary>
    public OffsetReset? OffsetReset { get; init; }

    /// <summary>The time within which a worker must confirm a record. Otherwise the attempt fails and the worker is stopped, but a call
    /// that it awaits may continue. The client logs a warning after 30 seconds.</summary>
    public TimeSpan ConfirmTimeout { get; init => field = Positive(value); } = TimeSpan.FromMinutes(5);

    internal TimeoutException Timeout() => new($"The worker did not confirm the record within {ConfirmTimeout}");

    private protected static T Positive<T>(T value, [CallerMemberName] string option = "")
        where T : struct, IComparable<T>
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, default, option);
        return value;
    }
}
