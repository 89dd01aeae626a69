using System.Threading.Channels;
using ActorBroker;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Delivery;
using Akka.Hosting;

namespace Actors;

/// <summary>Each order has an actor that sends its mail. A refused mail is sent later, and the other orders do not wait.</summary>
internal static class OneWorkerPerOrder
{
    public static async Task RunAsync(EmbeddedBroker broker)
    {
        var mails = new MailServer();
        await using var shop = await Service.StartAsync(broker, akka => akka
            .WithTopic<OrderPlaced>("orders", key: order => order.Id)
            .WithTopicWorkers<OrderPlaced>(
                "orders", group: "mail", worker: orderId => Props.Create(() => new MailWorker(orderId, mails)),
                new WorkerOptions
                {
                    FailurePolicy = FailurePolicy.DeadLetter("dlq.orders.mail") with { Backoff = TimeSpan.FromMilliseconds(100) },
                }));

        var orders = shop.Get<IRequiredActor<Topic<OrderPlaced>>>().ActorRef;
        orders.Tell(new OrderPlaced("1", "busy@example.org"));
        orders.Tell(new OrderPlaced("2", "ann@example.org"));
        await foreach (var mail in mails.Sent.Reader.ReadAllAsync().Take(2)) Console.WriteLine($"  sent {mail}");
    }

    private sealed class MailWorker : ReceiveActor
    {
        public MailWorker(string orderId, MailServer mails) => ReceiveAsync<ConsumerController.Delivery<OrderPlaced>>(async delivery =>
        {
            await mails.SendAsync(delivery.Message.Mail, $"order {orderId}"); // If this throws, the order waits and is tried again.
            delivery.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
        });
    }

    private sealed record OrderPlaced(string Id, string Mail);

    /// <summary>The server refuses the first mail to a busy mailbox, after it has sent another mail.</summary>
    private sealed class MailServer
    {
        private readonly TaskCompletionSource _hasSent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _isBusy = true;

        public Channel<string> Sent { get; } = Channel.CreateUnbounded<string>();

        public async Task SendAsync(string to, string subject)
        {
            if (_isBusy && to.StartsWith("busy", StringComparison.Ordinal))
            {
                await _hasSent.Task;
                _isBusy = false;
                throw new IOException("The mailbox is busy");
            }
            await Sent.Writer.WriteAsync($"{subject} to {to}");
            _hasSent.TrySetResult();
        }
    }
}
