using ActorBroker.Core;

namespace ActorBroker.Replicas;

/// <summary>Maps tickets to the requests that they stand for. A ticket is valid until it is taken; then its number is used
/// again.</summary>
internal sealed class TicketTable<T>
{
    private readonly List<T?> _requests = [];
    private readonly Stack<int> _free = new();

    public int Count => _requests.Count - _free.Count;

    public T this[Ticket ticket] => _requests[(int)ticket.Value - 1]!;

    public Ticket Add(T request)
    {
        if (!_free.TryPop(out var index))
        {
            index = _requests.Count;
            _requests.Add(default);
        }
        _requests[index] = request;
        return new Ticket(index + 1);
    }

    public T Take(Ticket ticket)
    {
        var index = (int)ticket.Value - 1;
        var request = _requests[index]!;
        _requests[index] = default;
        _free.Push(index);
        return request;
    }
}
