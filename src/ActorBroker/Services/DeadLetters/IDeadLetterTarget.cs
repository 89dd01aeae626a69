using ActorBroker.Core.DeadLetters;
using ActorBroker.Protocol;
using ActorBroker.Threads;

namespace ActorBroker.DeadLetters;

/// <summary>Where a <see cref="DeadLetterWriter"/> stores its letters: a topic, or whatever a feature routes them to. A target only makes
/// attempts. The writer decides what follows a failure.</summary>
internal interface IDeadLetterTarget : IDisposable
{
    /// <summary>Names the target in the log, such as <c>topic 'dead'</c>.</summary>
    string Name { get; }

    /// <summary>False while the target wants no further letters. Its owner receives a message when that ends.</summary>
    bool HasRoom { get; }

    /// <summary>Gets one answer for each letter, with null if the letter is stored. The writer removes the answers.</summary>
    Queue<(Offset Offset, DeadLetterFailure? Failure)> Answers { get; }

    void Send(DeadLetter deadLetter);

    /// <summary>Starts to store the letters that were sent.</summary>
    void Flush();

    /// <summary>Handles a signal that the owning actor has received. It ignores the signals of others.</summary>
    void Receive(ISignal signal);
}
