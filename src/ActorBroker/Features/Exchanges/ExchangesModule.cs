using System.Diagnostics.Metrics;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Exchanges.Handlers;
using ActorBroker.Modules;
using ActorBroker.Positions;
using ActorBroker.Queues;
using ActorBroker.Transactions;

namespace ActorBroker.Exchanges;

/// <summary>Exchanges, which route the records of their inbox to topics and queues.</summary>
internal sealed class ExchangesModule(
    BrokerParts parts, IController controller, CoordinatorGateways gateways, PositionStore positions, LocalQueues queues) : IBrokerModule
{
    public const string CallsName = "coordinator-calls";

    private readonly ExchangeCounts _counts = new();

    public void Start(IBrokerActors actors)
    {
        actors.Start(CoordinatorCalls.Props(gateways), CallsName);
        var environment = new ExchangesEnvironment(
            parts.Options.Id, parts.Options.Settings, parts.Replicas, parts.Appender, actors.PeersOf(CallsName), positions, _counts,
            queues, parts.Environment.Time, parts.LogOf<ExchangeForwarder>());
        actors.StartWithMetadata(ExchangeForwarders.Props(environment), "exchanges");
    }

    public IEnumerable<IApiHandler> CreateHandlers() =>
    [
        new CreateExchangeHandler(controller, new(parts.Environment.NewId), parts.Options.Settings),
        new DescribeExchangesHandler(parts.Metadata),
        new AlterBindingHandler(queues, controller),
        new DeleteExchangeHandler(controller),
    ];

    public void AddMetrics(Meter meter) => ExchangeMetrics.AddTo(meter, parts.Metadata, _counts);
}
