using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Interop.Amqp.Frameworks;

/// <summary>The same scenarios for each framework. Each test starts the application again, which then finds its queues declared.</summary>
public abstract class FrameworkTests(AmqpBroker broker) : IClassFixture<AmqpBroker>, IAsyncLifetime
{
    private readonly string _id = AmqpBroker.NewName("order");
    private IHost _host = null!; // InitializeAsync sets it before each test.

    protected Shop Shop { get; } = new();

    protected IServiceProvider Services => _host.Services;

    protected abstract string ErrorQueue { get; }

    [Fact]
    public async Task Published_messages_reach_their_handler()
    {
        var ids = Enumerable.Range(0, 200).Select(number => $"{_id}-{number:000}").ToList();
        await Task.WhenAll(ids.Select(id => PublishAsync(new(id))));
        await UntilAsync(() => ids.All(id => Shop.AttemptsOf(id) == 1));
    }

    [Fact]
    public async Task A_request_gets_its_answer() => Assert.Equal(new Price(300), await AskAsync(new(3)));

    [Fact]
    public async Task A_message_is_retried_through_the_broker()
    {
        await PublishAsync(new(_id, Failures: 2));
        await UntilAsync(() => Shop.AttemptsOf(_id) == 3);
    }

    [Fact]
    public async Task A_message_whose_handler_fails_goes_to_the_error_queue()
    {
        await PublishAsync(new(_id, IsPoison: true));
        Assert.Contains(_id, (await broker.TakeAsync(ErrorQueue)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public Task A_scheduled_message_arrives_after_its_delay() => Delays.AssertAsync(async delay =>
    {
        await ScheduleAsync(new(_id), delay);
        await UntilAsync(() => Shop.AttemptsOf(_id) == 1);
    });

    public virtual async Task InitializeAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddSingleton(Shop);
        Configure(builder, broker.Uri);
        _host = builder.Build();
        await _host.StartAsync().WaitAsync(ChildProcess.MaxWait);
    }

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    /// <summary>Adds the framework, which must retry a message after a <see cref="TimeoutException"/>.</summary>
    protected abstract void Configure(HostApplicationBuilder builder, Uri uri);

    protected abstract Task PublishAsync(Order order);

    protected abstract Task ScheduleAsync(Order order, TimeSpan delay);

    protected abstract Task<Price> AskAsync(Quote quote);
}

/// <summary>The application that each framework calls.</summary>
public sealed class Shop
{
    private readonly ConcurrentDictionary<string, int> _attempts = [];

    public static Price PriceOf(Quote quote) => new(100 * quote.Items);

    public int AttemptsOf(string id) => _attempts.GetValueOrDefault(id);

    public void Place(Order order)
    {
        if (order.IsPoison) throw new InvalidOperationException("This order always fails.");
        if (_attempts.AddOrUpdate(order.Id, 1, (_, before) => before + 1) <= order.Failures) throw new TimeoutException("Try again.");
    }
}

/// <param name="Failures">The number of attempts that fail before one succeeds.</param>
public sealed record Order(string Id, int Failures = 0, bool IsPoison = false);

public sealed record Quote(int Items);

public sealed record Price(int Cents);
