using System.Diagnostics.CodeAnalysis;
using ActorBroker.Core.Controller;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>The last responses. If a response was lost, the retried request gets it again and is not executed twice.</summary>
internal sealed class RecentResponses
{
    /// <summary>Brokers retry a command within seconds, so only the most recent responses are needed to detect a retry.</summary>
    private const int MaxOthers = 1024;

    /// <summary>Changes of routes arrive by the thousands per second, but their responses are tiny. They have their own limit, so that they
    /// don't evict the others.</summary>
    private const int MaxOfRoutes = 32_768;

    private readonly Dictionary<(UInt128 Incarnation, long Number), Response> _responses = [];
    private readonly Queue<(UInt128, long)> _ofRoutes = new();
    private readonly Queue<(UInt128, long)> _others = new();

    public bool TryGet(Request request, [NotNullWhen(true)] out Response? response) =>
        _responses.TryGetValue((request.Incarnation, request.Number), out response);

    public void Add(Request request, Response response)
    {
        if (!_responses.TryAdd((request.Incarnation, request.Number), response)) return;
        var (order, max) = response.Answer is RoutesResponse ? (_ofRoutes, MaxOfRoutes) : (_others, MaxOthers);
        order.Enqueue((request.Incarnation, request.Number));
        if (order.Count > max) _responses.Remove(order.Dequeue());
    }
}
