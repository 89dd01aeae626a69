using System.Collections.Concurrent;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Delivery;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>
/// A registration returns at once, and the mail follows. The registration service does not know the mail service: each has its own host, and both
/// know only the topic.
/// </summary>
public sealed class Registration : Sample
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<string> _sentMails = [];
    private readonly ConcurrentDictionary<string, int> _attempts = [];

    [Fact]
    public async Task A_registration_does_not_wait_for_its_mail_and_a_failed_mail_is_sent_again()
    {
        using var website = await StartAsync(akka => akka.WithTopic<Registered>("registrations", key: user => user.Name));
        var registrations = website.Services.GetRequiredService<IRequiredActor<Topic<Registered>>>().ActorRef;
        foreach (var name in new[] { "ada", "bob", "eve" })
            await registrations.Ask<Stored>(new Registered(name, $"{name}@example.org"), Patience); // No mail service runs yet.
        Assert.Empty(_sentMails);

        using var mails = await StartAsync(akka => akka.WithTopicWorkers<Registered>(
            "registrations", group: "mails", worker: name => Props.Create(() => new MailWorker(this)),
            new WorkerOptions { MaxAttempts = 3, Backoff = TimeSpan.FromMilliseconds(10), DeadLetterTopic = "registrations.failed" }));

        await using var failed = Client.CreateConsumer<Registered>("test");
        failed.Subscribe("registrations.failed");
        Assert.Equal("eve", (await failed.ReadAsync(Limit).FirstAsync(Limit)).Value!.Name);
        await UntilAsync(() => _sentMails.Count == 2);
        Assert.Equal(["ada@example.org", "bob@example.org"], _sentMails.Order());
        Assert.Equal(2, _attempts["bob"]);
    }

    /// <summary>The mail server fails once for Bob, and always for Eve.</summary>
    private Task SendMailAsync(Registered to)
    {
        var attempt = _attempts.AddOrUpdate(to.Name, 1, (_, attempts) => attempts + 1);
        if (to.Name == "eve" || (to.Name == "bob" && attempt == 1)) throw new IOException("The mail server does not answer");
        _sentMails.Enqueue(to.Mail);
        return Task.CompletedTask;
    }

    private async Task<IHost> StartAsync(Action<AkkaConfigurationBuilder> add)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka("service", akka => add(akka.WithActorBroker(_ => Gateway, new() { ["auto.offset.reset"] = "earliest" })));
        var host = builder.Build();
        await host.StartAsync(Limit);
        return host;
    }

    private sealed record Registered(string Name, string Mail);

    private sealed class MailWorker : ReceiveActor
    {
        public MailWorker(Registration service) => ReceiveAsync<ConsumerController.Delivery<Registered>>(async delivery =>
        {
            await service.SendMailAsync(delivery.Message);
            delivery.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
        });
    }
}
