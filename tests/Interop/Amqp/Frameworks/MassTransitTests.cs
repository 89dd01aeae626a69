using MassTransit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Tests.Interop.Amqp.Frameworks;

/// <summary>Retries and delays use exchanges of the type <c>x-delayed-message</c>, for which RabbitMQ needs a plugin.</summary>
public sealed class MassTransitTests(AmqpBroker broker) : FrameworkTests(broker)
{
    protected override string ErrorQueue => "Shop_error";

    private IBus Bus => Services.GetRequiredService<IBus>();

    protected override void Configure(HostApplicationBuilder builder, Uri uri) => builder.Services
        .Configure<MassTransitHostOptions>(options => options.WaitUntilStarted = true)
        .AddMassTransit(bus =>
        {
            bus.DisableUsageTelemetry();
            bus.AddConsumer<ShopConsumer>();
            bus.UsingRabbitMq((context, rabbit) =>
            {
                rabbit.Host(uri);
                rabbit.UseDelayedRedelivery(retry => retry.Interval(2, TimeSpan.FromMilliseconds(100)).Handle<TimeoutException>());
                rabbit.ConfigureEndpoints(context);
            });
        });

    protected override Task PublishAsync(Order order) => Bus.Publish(order);

    protected override Task ScheduleAsync(Order order, TimeSpan delay) => Bus.CreateDelayedMessageScheduler().SchedulePublish(delay, order);

    protected override async Task<Price> AskAsync(Quote quote) =>
        (await Bus.Request<Quote, Price>(quote, timeout: ChildProcess.MaxWait)).Message;

    private sealed class ShopConsumer(Shop shop) : IConsumer<Order>, IConsumer<Quote>
    {
        public Task Consume(ConsumeContext<Order> context)
        {
            shop.Place(context.Message);
            return Task.CompletedTask;
        }

        public Task Consume(ConsumeContext<Quote> context) => context.RespondAsync(Shop.PriceOf(context.Message));
    }
}
