using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>
/// Sends records in transactions, one transaction at a time (KIP-98). Consumers with <c>isolation.level=read_committed</c> see either all
/// of a transaction's records or none of them, even after a failure.
/// </summary>
/// <remarks>
/// A new producer with the same transactional ID takes over. The broker aborts the open transaction of the previous producer and fences it,
/// so an application that restarts after a crash can resume immediately.
/// </remarks>
public sealed class TransactionalProducer : IAsyncDisposable
{
    /// <summary>From this version on, each transaction has its own epoch, and needs no requests that announce its partitions
    /// (KIP-890).</summary>
    private const short FirstEndTxnWithEpochs = 5;

    private readonly KafkaClient _client;
    private readonly ProducerOptions _options;
    private readonly Coordinator _coordinator;
    private readonly ILogger _log;
    private readonly SemaphoreSlim _one = new(1, 1); // The holder of the open transaction owns the fields below.
    private ProducerIdentity _identity = ProducerIdentity.None;
    private bool _isIdentified;
    private RecordProducer? _records;
    private KafkaException? _fenced;
    private readonly Lock _disposal = new();
    private bool _isDisposed;

    /// <exception cref="ClientConfigException">The id is missing, or the settings exclude transactions.</exception>
    internal TransactionalProducer(KafkaClient client, ProducerOptions options)
    {
        if (string.IsNullOrEmpty(options.TransactionalId))
            throw new ClientConfigException("A transactional producer requires a transactional.id");
        if (!options.Idempotent) throw new ClientConfigException("Transactions require enable.idempotence=true and acks=all");
        _client = client;
        _options = options;
        _coordinator = new(client, CoordinatorType.Transaction, options.TransactionalId);
        _log = client.Options.Logging.CreateLogger<TransactionalProducer>();
    }

    internal string TransactionalId => _options.TransactionalId!;

    /// <summary>Begins a transaction. Waits for up to <c>max.block.ms</c> while another transaction from this producer is open.</summary>
    /// <exception cref="KafkaException">Another producer with the same ID has taken over, or the previous transaction is still
    /// open.</exception>
    public async Task<Transaction> BeginAsync(CancellationToken cancellation = default)
    {
        if (!await _one.WaitAsync(_options.MaxBlock, cancellation).ConfigureAwait(false))
            throw new KafkaException(
                ErrorCode.ConcurrentTransactions, "This producer's previous transaction is still open. Commit or dispose it first.");
        try
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_fenced is { } fenced) throw new KafkaException(fenced.Code, cause: fenced);
            if (!_isIdentified) await IdentifyAsync(cancellation).ConfigureAwait(false);
            lock (_disposal)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this); // After DisposeAsync, nothing would dispose the new RecordProducer.
                _records ??= new(_client, _options);
            }
            _records.BeginTransaction(_identity);
            return new(this, _records, _identity);
        }
        catch
        {
            _one.Release(); // The caller gets no transaction whose disposal would release the semaphore.
            throw;
        }
    }

    /// <summary>Closes the producer. An open transaction can no longer be committed.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_disposal) _isDisposed = true;
        if (_records is { } records) await records.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Commits or aborts at the coordinator, which then completes the transaction in all partitions.</summary>
    internal async Task EndAsync(bool commits)
    {
        _isIdentified = false;
        try
        {
            // The caller can't cancel this request: it would not know whether the transaction is committed.
            var next = await _coordinator.SendAsync(
                new EndTxnRequest(TransactionalId, _identity.Id, _identity.Epoch, commits), response => response.ErrorCode,
                CancellationToken.None)
                .ConfigureAwait(false);
            _identity = new(next.ProducerId, next.ProducerEpoch, IsTransactional: true);
            _isIdentified = true;
        }
        catch (KafkaException e) when (e.Code is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch)
        {
            _fenced = e;
            throw;
        }
    }

    /// <summary>Drops the records of the open transaction, and aborts it.</summary>
    internal async Task AbortAsync()
    {
        await _records!.StopAsync(new KafkaException(ErrorCode.TransactionAbortable, "The transaction was aborted")).ConfigureAwait(false);
        _records = null;
        try
        {
            await EndAsync(commits: false).ConfigureAwait(false);
        }
        catch (Exception e) when (e is KafkaException || Retry.IsRetriable(e))
        {
            // The next transaction aborts this one first, or the broker does after transaction.timeout.ms.
            Log.NotAborted(_log, TransactionalId, e.Message);
        }
    }

    internal void Release() => _one.Release();

    /// <summary>Takes over the transactional id, or finds out how the last transaction has ended (KIP-360).</summary>
    private async Task IdentifyAsync(CancellationToken cancellation)
    {
        var connection = await Retry.RunAsync(_client.Options, _coordinator.ConnectAsync, cancellation).ConfigureAwait(false);
        if (connection.Versions.Pick(ApiKey.EndTxn) < FirstEndTxnWithEpochs)
            throw new KafkaException(
                ErrorCode.UnsupportedVersion, "Transactions require a broker with transaction.version=2 (Kafka 4.0 or later)");
        var request = new InitProducerIdRequest(
            TransactionalId, (int)_options.TransactionTimeout.TotalMilliseconds, _identity.Id, _identity.Epoch);
        var response = await _coordinator.SendAsync(request, response => response.ErrorCode, cancellation).ConfigureAwait(false);
        _identity = new(response.ProducerId, response.ProducerEpoch, IsTransactional: true);
        _isIdentified = true;
    }
}
