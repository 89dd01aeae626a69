using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Producing;

/// <content>Carries out the requests, metadata refreshes and timers that the accumulator asks for.</content>
internal sealed partial class RecordProducer
{
    private bool MustAct =>
        _accumulator.ToSend.Count > 0 || _accumulator.Expired.Count > 0 || _accumulator.NextTick < _timerAt || MustMaintain;

    private bool MustMaintain => (_accumulator.NeedsMetadata || _accumulator.NeedsIdentity) && !_isMaintaining && !_isDisposed;

    /// <summary>Does the pending work. Call it without the lock after each change of the accumulator, if <see cref="MustAct"/>.</summary>
    /// <param name="isCaller">True on a user's thread, which then sends only one request.</param>
    private void Act(bool isCaller)
    {
        while (true)
        {
            BrokerQueue? broker;
            ProducerBatch? expired = null;
            lock (_lock)
            {
                if (_isDisposed) return;
                if (!_accumulator.ToSend.TryDequeue(out broker) && !_accumulator.Expired.TryDequeue(out expired))
                {
                    SignalRoom();
                    WakeAt(_accumulator.NextTick);
                    if (!MustMaintain) return;
                    _isMaintaining = true;
                    _ = Task.Run(MaintainAsync);
                    return;
                }
                if (expired is not null) _failing.Add(expired);
            }
            if (expired is not null) Fail(expired, NotInTime(expired));
            else _ = SendToAsync(broker!, isCaller);
        }
    }

    /// <summary>Sends requests to a broker, one after the other, until there is nothing to send.</summary>
    private async Task SendToAsync(BrokerQueue broker, bool isCaller)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            var call = new ProduceCall(this, broker);
            lock (_lock)
            {
                if (_isDisposed || !_accumulator.Take(broker, call.Batches, Now)) return;
                _calls.Add(call);
                _metrics.RequestsInFlight = _calls.Count;
                foreach (var batch in call.Batches)
                    if (batch.Attempts == 1) _metrics.Sent(batch, Now);
                WakeAt(Now + _client.Options.RequestTimeout);
            }
            if (isCaller && !isFirst)
            {
                isCaller = false;
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
            try
            {
                var connection = await _client.BrokerAsync(broker.Broker, Purpose.Produce, _stopping.Token).ConfigureAwait(false);
                await call.SendAsync(connection, _options, _client.Options.RequestTimeout, Now).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                Unanswered(call, e);
            }
        }
    }

    private void WakeAt(TimeSpan time)
    {
        if (time >= _timerAt || _isDisposed) return;
        _timerAt = time;
        var left = time - Now;
        _timer.Change(left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private void OnMetadataChanged()
    {
        lock (_lock) _accumulator.RequestMetadata(isNeeded: true);
        Act(isCaller: false);
    }

    private void OnTimer()
    {
        List<BrokerConnection> silent = [];
        lock (_lock)
        {
            _timerAt = TimeSpan.MaxValue;
            var now = Now;
            foreach (var call in _calls)
                // The connection is still being opened.
                if (call.Connection is not { } connection) WakeAt(now + _client.Options.RequestTimeout);
                else if (call.SentAt + _client.Options.RequestTimeout > now) WakeAt(call.SentAt + _client.Options.RequestTimeout);
                else silent.Add(connection);
            if (now - _refreshedAt > _client.Options.MaxMetadataAge) _accumulator.RequestMetadata(isNeeded: true);
            _accumulator.Tick(now);
        }
        foreach (var connection in silent) connection.Abort($"no response within {_client.Options.RequestTimeout.TotalSeconds:0.#} s");
        Act(isCaller: false);
    }

    /// <summary>The brokers refuse this producer, so its records can't be delivered.</summary>
    private void FailAll(Exception error)
    {
        List<ProducerBatch> batches;
        lock (_lock) _failing.UnionWith(batches = _accumulator.Drop());
        foreach (var batch in batches) Fail(batch, error);
    }

    /// <summary>Requests metadata and the producer's id until neither is needed.</summary>
    private async Task MaintainAsync()
    {
        while (true)
        {
            try
            {
                if (_accumulator.NeedsIdentity) await IdentifyAsync();
                if (_accumulator.NeedsMetadata) await RefreshAsync();
                if (_notReady is KafkaException) Log.Ready(_log);
                _notReady = null;
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return; // The producer was disposed.
            }
            catch (Exception e)
            {
                // The producer warns once for each outage. If no broker answers, KafkaClient logs the warning.
                var level = e is KafkaException && _notReady is not KafkaException ? LogLevel.Warning : LogLevel.Debug;
                _notReady = e;
                Log.NotReady(_log, level, e.Message);
                if (!Retry.IsRetriable(e)) FailAll(e);
            }
            Act(isCaller: false);
            lock (_lock)
            {
                _isMaintaining = false;
                if (!MustMaintain) return;
                _isMaintaining = true;
            }
            try
            {
                await Task.Delay(_options.RetryBackoff, _time, _stopping.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return; // The producer was disposed.
            }
        }
    }

    private async Task IdentifyAsync()
    {
        if (_options.TransactionalId is not null)
            throw new KafkaException(ErrorCode.TransactionAbortable, "An earlier record in the transaction was not delivered");
        var identity = await ProducerIdentity.RequestAsync(_client, _stopping.Token);
        lock (_lock) _accumulator.Identify(identity, Now);
    }

    private async Task RefreshAsync()
    {
        string[] names;
        lock (_lock) names = [.. _accumulator.Topics];
        var metadata = await _client.RefreshAsync(names, _stopping.Token);
        lock (_lock)
        {
            _refreshedAt = Now;
            _accumulator.RequestMetadata(isNeeded: false);
            foreach (var name in names)
                if (metadata.Topic(name) is { ErrorCode: ErrorCode.None } topic) _accumulator.Update(topic, Now);
            _accumulator.Tick(Now); // A topic with an error may still need metadata.
        }
        if (_options.Acks == -1)
            foreach (var name in names) WarnOfSingleReplica(metadata.Topic(name));
    }

    private void WarnOfSingleReplica(MetadataResponse.Topic? topic)
    {
        var alone = Array.FindAll(topic?.Partitions ?? [], p => p.ReplicaNodes.Length > 1 && p.IsrNodes.Length == 1);
        if (alone.Length > 0) Log.OnlyLeaderInSync(_log, new(topic!.Name!, alone[0].Index), alone[0].ReplicaNodes.Length, alone.Length);
    }
}
