using System.Globalization;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Transfers money between accounts during all faults. Each transfer is a transaction with a record in the partitions of both
/// accounts. After an error another teller takes over behind the last committed transfer. So in the end there must be each transfer once,
/// and the sum of all accounts is 0.</summary>
/// <remarks>The simulation also commits offsets with transfers. Here that would test the client: SendOffsetsToTransaction of librdkafka
/// 2.16 never returns if the group's coordinator leaves the metadata meanwhile (its issue 5511), also after that broker has
/// restarted.</remarks>
internal sealed class Bank
{
    private const string Topic = "bank";
    private const int Accounts = 3;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    private readonly string _bootstrap;
    private readonly CancellationTokenSource _ends = new();
    private readonly Task _work;
    private string _lastError = "";

    private Bank(string bootstrap)
    {
        _bootstrap = bootstrap;
        _work = Task.Factory.StartNew(Work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public static async Task<Bank> OpenAsync(string bootstrap)
    {
        await HistoryClient.CreateTopicAsync(bootstrap, Topic, Accounts);
        return new Bank(bootstrap);
    }

    /// <summary>Ends the work, and checks the accounts.</summary>
    /// <returns>How many transfers were committed.</returns>
    public async Task<int> AuditAsync()
    {
        await _ends.CancelAsync();
        await _work.WaitAsync(TimeSpan.FromMinutes(2)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.True(_work.IsCompleted, $"The teller can't end its work: {_lastError}");
        await _work;
        var transfers = Read();
        var last = transfers.Max(transfer => transfer.Number);
        var expected = Enumerable.Range(1, last).SelectMany(number => new[] { (number, -5), (number, 5) });
        Assert.Equal(expected, transfers.Order());
        return last;
    }

    private void Work()
    {
        while (true)
        {
            try
            {
                using var producer = new ProducerBuilder<Null, string>(new ProducerConfig
                {
                    BootstrapServers = _bootstrap,
                    TransactionalId = "teller",
                    TransactionTimeoutMs = 10_000,
                }).SetLogHandler(static (_, _) => { }).Build();
                producer.InitTransactions(_timeout); // Ends the last transaction.
                if (_ends.IsCancellationRequested) return;
                var last = Read().Select(transfer => transfer.Number).DefaultIfEmpty(0).Max();
                for (var number = last + 1; !_ends.IsCancellationRequested; number++) Transfer(producer, number);
            }
            catch (KafkaException e)
            {
                // The transaction may be committed or not. The next producer finds out.
                _lastError = $"{e.Error} at {DateTimeOffset.Now:T}";
            }
        }
    }

    private static void Transfer(IProducer<Null, string> producer, int number)
    {
        producer.BeginTransaction();
        Produce(producer, number % Accounts, number, -5);
        Produce(producer, (number + 1) % Accounts, number, 5);
        producer.CommitTransaction(_timeout);
    }

    private static void Produce(IProducer<Null, string> producer, int account, int number, int amount) => producer.Produce(
        new TopicPartition(Topic, account), new() { Value = string.Create(CultureInfo.InvariantCulture, $"{number} {amount}") });

    private List<(int Number, int Amount)> Read() =>
    [
        .. Auditor.Read(_bootstrap, Topic, Accounts, _timeout).Select(transfer => transfer.Value.Split(' '))
            .Select(parts => (int.Parse(parts[0], CultureInfo.InvariantCulture), int.Parse(parts[1], CultureInfo.InvariantCulture))),
    ];
}
