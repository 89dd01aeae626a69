using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Streams.Serialization;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams;

/// <summary>
/// The results of a stateful step. Downstream steps can read them, and <see cref="RunningTopology.AskAsync"/> reads the state.
/// </summary>
/// <typeparam name="T">The type of the results.</typeparam>
/// <typeparam name="TView">The type of the response to a query for a key.</typeparam>
public sealed class StatefulStream<T, TView> : TopicStream<T>
{
    internal StatefulStream(Step step, ValueCodec<T> serializer, Func<StoredSlot[], TView> view)
        : base(step.Topology, step.Output, serializer)
    {
        Step = step;
        View = view;
    }

    internal Step Step { get; }

    internal Func<StoredSlot[], TView> View { get; }

    /// <summary>Declares how to convert state that an earlier version of an <c>Aggregate</c> or <c>Process</c> step has stored. Each
    /// partition converts all its values exactly once, before it handles records or queries.</summary>
    /// <remarks>The old type is recognized by its shape, not by its name. Stop all instances of the earlier version before this one starts.
    /// The call has no effect once the state is converted. Call it once for each old type that is still deployed somewhere.</remarks>
    /// <param name="migrate">Converts one value. If it throws, the instance stops, and the migration resumes at that key on the next
    /// startup.</param>
    /// <param name="oldSerializer">The serializer for the old state, or null for <see cref="Serializers.Default"/>.</param>
    /// <returns>This stream.</returns>
    /// <exception cref="ArgumentException"><typeparamref name="TNew"/> is not the step's state type, or <typeparamref name="TOld"/> can't
    /// be told apart from it or from the old type of another migration.</exception>
    public StatefulStream<T, TView> MigrateState<TOld, TNew>(Func<TOld, TNew> migrate, IAsyncSerializer<TOld>? oldSerializer = null)
    {
        ArgumentNullException.ThrowIfNull(migrate);
        if (Step.State is not StateSerializer<TNew> states)
            throw new ArgumentException(
                Step.State is null
                    ? $"Step '{Step.Name}' has no state type to migrate. Only Aggregate and Process have one."
                    : $"The migration returns {typeof(TNew).Name}, but the state of step '{Step.Name}' is {Step.State.Shape.Type}.",
                nameof(migrate));
        var old = new ValueCodec<TOld>(oldSerializer, Step.Changelog);
        if (Step.Migrations.Select(each => each.From).Append(states.Shape).Any(shape => ShapeChanges.AreEqual(shape, old.Shape)))
            throw new ArgumentException(
                $"{old.Shape.Type} has the same shape as another state type of step '{Step.Name}', so stored values can't be told apart. "
                + "Rename the property whose meaning has changed.", nameof(migrate));
        Step.Migrations.Add(new(old.Shape, bytes =>
        {
            var converted = new ArrayBufferWriter<byte>();
            states.Serialize(migrate(old.Deserialize(bytes)) ?? throw new InvalidDataException("The migration returned null."), converted);
            return converted.WrittenSpan.ToArray();
        }));
        return this;
    }
}
