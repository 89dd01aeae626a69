using EasyNetQ;
using EasyNetQ.Consumer;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Tests.Interop.Amqp.Frameworks;

/// <summary>A delayed message expires in a queue without consumers.</summary>
public sealed class EasyNetQTests(AmqpBroker broker) : FrameworkTests(broker)
{
    protected override string ErrorQueue => "EasyNetQ_Default_Error_Queue";

    private IBus Bus => Services.GetRequiredService<IBus>();

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Bus.PubSub.SubscribeAsync<Order>("shop", Shop.Place);
        await Bus.Rpc.RespondAsync<Quote, Price>(Shop.PriceOf);
    }

    protected override void Configure(HostApplicationBuilder builder, Uri uri)
    {
        builder.Services.AddEasyNetQ($"host={uri.Authority};timeout={ChildProcess.MaxWait.TotalSeconds}");
        builder.Services.AddSingleton<DefaultConsumeErrorStrategy>().AddSingleton<IConsumeErrorStrategy, RequeueAfterTimeout>();
    }

    protected override Task PublishAsync(Order order) => Bus.PubSub.PublishAsync(order);

    protected override Task ScheduleAsync(Order order, TimeSpan delay) => Bus.Scheduler.FuturePublishAsync(order, delay);

    protected override Task<Price> AskAsync(Quote quote) => Bus.Rpc.RequestAsync<Quote, Price>(quote);

    /// <summary>EasyNetQ has no retries of its own.</summary>
    private sealed class RequeueAfterTimeout(DefaultConsumeErrorStrategy otherwise) : IConsumeErrorStrategy
    {
        public ValueTask<AckStrategyAsync> HandleErrorAsync(ConsumeContext context, Exception exception, CancellationToken token) =>
            exception is TimeoutException ? new(AckStrategies.NackWithRequeueAsync) : otherwise.HandleErrorAsync(context, exception, token);

        public ValueTask<AckStrategyAsync> HandleCancelledAsync(ConsumeContext context, CancellationToken token) =>
            otherwise.HandleCancelledAsync(context, token);
    }
}
