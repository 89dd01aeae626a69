using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Wolverine;
using Wolverine.ErrorHandling;
using Wolverine.RabbitMQ;

namespace ActorBroker.Tests.Interop.Amqp.Frameworks;

/// <summary>Wolverine keeps a scheduled message itself, and sends it to the broker when it is due.</summary>
public sealed class WolverineTests(AmqpBroker broker) : FrameworkTests(broker)
{
    protected override string ErrorQueue => "wolverine-dead-letter-queue";

    private IMessageBus Bus => Services.GetRequiredService<IMessageBus>();

    protected override void Configure(HostApplicationBuilder builder, Uri uri) => builder.UseWolverine(options =>
    {
        options.ApplicationAssembly = typeof(ShopHandler).Assembly;
        options.Discovery.DisableConventionalDiscovery().IncludeType(typeof(ShopHandler));
        options.UseRabbitMq(uri).AutoProvision().UseConventionalRouting();
        options.Policies.DisableConventionalLocalRouting(); // Otherwise the messages would not leave the process.
        options.OnException<TimeoutException>().Requeue();
    });

    protected override async Task PublishAsync(Order order) => await Bus.PublishAsync(order);

    protected override async Task ScheduleAsync(Order order, TimeSpan delay) => await Bus.ScheduleAsync(order, delay);

    protected override Task<Price> AskAsync(Quote quote) =>
        Bus.EndpointFor(new Uri($"rabbitmq://queue/{typeof(Quote).FullName}")).InvokeAsync<Price>(quote, timeout: ChildProcess.MaxWait);
}

public static class ShopHandler
{
    public static void Handle(Order order, Envelope envelope, Shop shop)
    {
        Assert.Equal("rabbitmq", envelope.Destination?.Scheme);
        shop.Place(order);
    }

    public static Price Handle(Quote quote, Envelope envelope)
    {
        Assert.Equal("rabbitmq", envelope.Destination?.Scheme);
        return Shop.PriceOf(quote);
    }
}
