using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorBroker;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Delivery;
using Akka.Hosting;

namespace Actors;

/// <summary>A registration returns at once, and the mail follows. The website and the mail service know only the topic.</summary>
internal static class Registration
{
    public static async Task RunAsync(EmbeddedBroker broker)
    {
        var mails = new MailServer();
        await using var website = await Service.StartAsync(broker, akka => akka.WithTopic<User>("registrations", key: user => user.Name));
        var registrations = website.Get<IRequiredActor<Topic<User>>>().ActorRef;
        foreach (var name in new[] { "ada", "bob", "eve" })
            await registrations.Ask<Stored>(new User(name, $"{name}@example.org"), TimeSpan.FromSeconds(30));
        Console.WriteLine($"  3 users registered, {mails.Sent.Reader.Count} emails sent");

        // The mail service starts only now.
        await using var mailService = await Service.StartAsync(broker, akka => akka.WithTopicWorkers<User>(
            "registrations", group: "mails", worker: _ => Props.Create(() => new MailWorker(mails)),
            new WorkerOptions
            {
                FailurePolicy =
                    FailurePolicy.DeadLetter("registrations.failed", maxAttempts: 3) with { Backoff = TimeSpan.FromMilliseconds(10) },
            }));

        await using var failed = mailService.Get<ActorBrokerClient>().CreateConsumer<User>("support");
        failed.Subscribe("registrations.failed");
        Console.WriteLine($"  the email to {(await failed.ReadAsync().FirstAsync()).Value!.Name} was dead-lettered");
        await foreach (var mail in mails.Sent.Reader.ReadAllAsync().Take(2).Order()) Console.WriteLine($"  sent to {mail}");
    }

    private sealed record User(string Name, string Mail);

    private sealed class MailWorker : ReceiveActor
    {
        public MailWorker(MailServer mails) => ReceiveAsync<ConsumerController.Delivery<User>>(async delivery =>
        {
            await mails.SendAsync(delivery.Message);
            delivery.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
        });
    }

    /// <summary>The server fails once for Bob, and always for Eve.</summary>
    private sealed class MailServer
    {
        private readonly ConcurrentDictionary<string, int> _attempts = [];

        public Channel<string> Sent { get; } = Channel.CreateUnbounded<string>();

        public async Task SendAsync(User to)
        {
            var attempt = _attempts.AddOrUpdate(to.Name, 1, (_, attempts) => attempts + 1);
            if (to.Name == "eve" || (to.Name == "bob" && attempt == 1)) throw new IOException("The mail server is not responding");
            await Sent.Writer.WriteAsync($"{to.Mail} on attempt {attempt}");
        }
    }
}
