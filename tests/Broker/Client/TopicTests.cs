using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Client.Support;
using Akka.Actor;
using Akka.Delivery;

namespace ActorBroker.Tests.Broker.Client;

/// <summary>The actor of a topic, message by message. The test holds back or refuses what the broker gets.</summary>
public sealed class TopicTests : Akka.TestKit.Xunit2.TestKit, IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly FakeBroker _broker = new();
    private readonly ManualResetEventSlim _answers = new(initialState: true);
    private ActorBrokerClient? _client;
    private ErrorCode _error = ErrorCode.None;
    private readonly List<string> _stored = [];

    public TopicTests()
    {
        _broker.HasTopic("orders", 1);
        _broker.On<InitProducerIdRequest, InitProducerIdResponse>(_ => new(ErrorCode.None, 77, 0));
        _broker.On<ProduceRequest, ProduceResponse>(request =>
        {
            _answers.Wait();
            var partition = request.TopicData.Single().PartitionData.Single();
            var first = new Offset(_stored.Count);
            using var records = RecordBatchReader.Open(partition.Records!.Value.Span, int.MaxValue);
            if (_error == ErrorCode.None)
                foreach (var record in records) _stored.Add(Encoding.UTF8.GetString(record.Value));
            return new() { Responses = [new("orders", TopicId.None, [new() { ErrorCode = _error, BaseOffset = first }])] };
        });
    }

    [Fact]
    public async Task Ask_returns_where_the_value_is_stored()
    {
        var topic = await TopicAsync();
        Assert.Equal(new Stored("orders", 0, 0), await topic.Ask<Stored>("a", MaxWait));
        Assert.Equal(new Stored("orders", 0, 1), await topic.Ask<Stored>(new Record<string>("orders", null, "b"), MaxWait));
    }

    [Fact]
    public async Task Ask_throws_the_error_of_the_broker()
    {
        _error = ErrorCode.MessageTooLarge;
        var topic = await TopicAsync();
        Assert.Equal(ErrorCode.MessageTooLarge, (await Assert.ThrowsAsync<KafkaException>(() => topic.Ask<Stored>("a", MaxWait))).Code);
    }

    [Fact]
    public async Task Ask_throws_the_reason_if_no_broker_answers()
    {
        var topic = await TopicAsync(new() { ["ask.timeout.ms"] = "100" });
        await _broker.DisposeAsync();
        for (var i = 0; i < 2; i++) // First the topic's metadata are missing, then the answer of the leader.
            Assert.IsType<NoBrokerException>(
                (await Assert.ThrowsAsync<KafkaException>(() => topic.Ask<Stored>("a", MaxWait))).InnerException);
    }

    [Fact]
    public async Task An_exception_of_the_function_for_the_key_is_the_answer()
    {
        var topic = await TopicAsync(key: _ => throw new FormatException("no id"));
        await Assert.ThrowsAsync<FormatException>(() => topic.Ask<Stored>("a", MaxWait));
    }

    [Fact]
    public async Task The_failure_of_a_value_without_a_sender_is_logged()
    {
        _error = ErrorCode.MessageTooLarge;
        var topic = await TopicAsync();
        await EventFilter.Exception<KafkaException>().ExpectOneAsync(MaxWait, () =>
        {
            topic.Tell("a", ActorRefs.NoSender);
            return Task.CompletedTask;
        });
    }

    [Fact]
    public async Task A_producer_gets_a_request_for_each_value_until_the_buffer_is_full()
    {
        _answers.Reset();
        var topic = await TopicAsync(new() { ["buffer.memory"] = "1000" });
        topic.Tell(new ProducerController.Start<string>(TestActor));
        var sent = 0;
        while (await ReceiveOneAsync(sent < 2 ? MaxWait : TimeSpan.FromSeconds(1)) is ProducerController.RequestNext<string> next)
        {
            Assert.Equal(++sent, next.CurrentSeqNr);
            next.SendNextTo.Tell(new string('x', 100));
        }
        Assert.InRange(sent, 2, 12);

        _answers.Set();
        await FishForMessageAsync<ProducerController.RequestNext<string>>(next => next.CurrentSeqNr == sent + 1, MaxWait);
    }

    [Fact]
    public async Task A_producer_can_ask_for_the_confirmation_of_a_value()
    {
        var topic = await TopicAsync();
        topic.Tell(new ProducerController.Start<string>(TestActor));
        var next = await ExpectMsgAsync<ProducerController.RequestNext<string>>(MaxWait);
        Assert.Equal(1, await next.AskNextTo("a"));
        next = await ExpectMsgAsync<ProducerController.RequestNext<string>>(MaxWait);
        Assert.Equal(2, next.CurrentSeqNr);
        next.SendNextTo.Tell("b");
        await ExpectMsgAsync<ProducerController.RequestNext<string>>(next => Assert.True(next.ConfirmedSeqNr >= 1), MaxWait);
    }

    [Fact]
    public async Task Several_producers_send_at_once_and_one_that_stops_is_forgotten()
    {
        var topic = await TopicAsync();
        var one = CreateTestProbe();
        var other = CreateTestProbe();
        foreach (var producer in new[] { one, other }) topic.Tell(new ProducerController.Start<string>(producer));
        var next = await one.ExpectMsgAsync<ProducerController.RequestNext<string>>(MaxWait);
        Sys.Stop(one);
        (await other.ExpectMsgAsync<ProducerController.RequestNext<string>>(MaxWait)).SendNextTo.Tell("a");
        await other.ExpectMsgAsync<ProducerController.RequestNext<string>>(MaxWait);
        next.SendNextTo.Tell("late");
        await other.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public async Task The_failure_of_a_requested_value_is_sent_to_the_producer()
    {
        _error = ErrorCode.MessageTooLarge;
        var topic = await TopicAsync();
        topic.Tell(new ProducerController.Start<string>(TestActor));
        (await ExpectMsgAsync<ProducerController.RequestNext<string>>(MaxWait)).SendNextTo.Tell("a");
        await FishForMessageAsync<Status.Failure>(failure => failure.Cause is KafkaException, MaxWait);
    }

    [Fact]
    public async Task A_producer_that_restarts_gets_its_request_again()
    {
        var topic = await TopicAsync();
        topic.Tell(new ProducerController.Start<string>(TestActor));
        topic.Tell(new ProducerController.Start<string>(TestActor));
        await ExpectMsgAsync<ProducerController.RequestNext<string>>(MaxWait);
        Assert.Equal(1, (await ExpectMsgAsync<ProducerController.RequestNext<string>>(MaxWait)).CurrentSeqNr);
    }

    [Fact]
    public async Task Values_that_wait_for_the_buffer_are_stored_in_order_and_too_many_fail()
    {
        _answers.Reset();
        var topic = await TopicAsync(new() { ["buffer.memory"] = "100000" });
        const int Sent = 30_000;
        for (var i = 0; i < Sent; i++) topic.Tell($"{i:D5}");
        Assert.Equal(ErrorCode.RequestTimedOut, Assert.IsType<KafkaException>((await ExpectMsgAsync<Status.Failure>(MaxWait)).Cause).Code);
        _answers.Set();
        var stored = 0;
        for (var answers = 1; answers < Sent; answers++)
            if (await ReceiveOneAsync(MaxWait) is Stored) stored++;
        Assert.True(stored >= 10_000);
        Assert.Equal(stored, _stored.Count);
        Assert.Equal(_stored.Distinct().Order(), _stored);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _answers.Set();
        if (_client is not null) await _client.DisposeAsync();
        await _broker.DisposeAsync();
        _answers.Dispose();
    }

    private async Task<IActorRef> TopicAsync(ClientSettings? settings = null, Func<string, RecordKey?>? key = null)
    {
        _client = await ActorBrokerClient.ConnectAsync($"kafka://{_broker.Address}", settings);
        var producer = _client.CreateProducer<string>();
        return Sys.ActorOf(Props.Create(() => new Topic<string>("orders", key ?? (_ => null), producer)), "orders");
    }
}
