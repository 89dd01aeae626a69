using System.Collections.Concurrent;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Delivery;
using Akka.Hosting;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>A mail is sent for each order, by an actor of its own. If the mail server refuses one, it is sent later, and the other orders do not
/// wait.</summary>
public sealed class OneWorkerPerOrder : ActorSample
{
    private readonly MailServer _mails = new();

    protected override void Configure(AkkaConfigurationBuilder akka) => akka
        .WithTopic<OrderPlaced>("orders", key: order => order.OrderId)
        .WithTopicWorkers<OrderPlaced>(
            "orders", group: "mail", worker: orderId => Props.Create(() => new MailWorker(orderId, _mails)),
            new WorkerOptions { MaxAttempts = 5, Backoff = TimeSpan.FromMilliseconds(100), DeadLetterTopic = "dlq.orders.mail" });

    [Fact]
    public async Task A_refused_mail_is_sent_later_and_the_other_orders_do_not_wait()
    {
        var orders = Get<IRequiredActor<Topic<OrderPlaced>>>().ActorRef;
        orders.Tell(new OrderPlaced("1", "busy@example.org"));
        orders.Tell(new OrderPlaced("2", "ann@example.org"));
        await UntilAsync(() => _mails.Sent.SequenceEqual(["order 2 to ann@example.org", "order 1 to busy@example.org"]));
    }

    private sealed class MailWorker : ReceiveActor
    {
        public MailWorker(string orderId, MailServer mails) => ReceiveAsync<ConsumerController.Delivery<OrderPlaced>>(async delivery =>
        {
            await mails.SendAsync(delivery.Message.Mail, $"order {orderId}"); // If it throws, this order waits and is tried again.
            delivery.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
        });
    }

    private sealed record OrderPlaced(string OrderId, string Mail);

    /// <summary>Refuses the first mail to a busy mailbox, after it has sent another mail.</summary>
    private sealed class MailServer
    {
        private readonly TaskCompletionSource _hasSent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _isBusy = true;

        public ConcurrentQueue<string> Sent { get; } = [];

        public async Task SendAsync(string to, string subject)
        {
            if (_isBusy && to.StartsWith("busy", StringComparison.Ordinal))
            {
                await _hasSent.Task;
                _isBusy = false;
                throw new IOException("The mailbox is busy");
            }
            Sent.Enqueue($"{subject} to {to}");
            _hasSent.TrySetResult();
        }
    }
}
