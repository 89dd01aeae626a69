using ActorBroker.Core.Metadata;
using ActorBroker.Core.Quotas;
using ActorBroker.Core.Replicas;
using ActorBroker.Core.Security;

namespace ActorBroker.Security.Quotas;

/// <summary>The quotas of one connection's client. Not thread-safe: a connection handles one request at a time.</summary>
internal sealed class ConnectionQuotas(ClientQuotas quotas)
{
    private const double NanosecondsOfPercent = 1e7;
    private const double PartsOfMutation = 1000;

    /// <summary>Kafka's limit for <c>request_percentage</c>.</summary>
    private static readonly TimeSpan LongestForWork = TimeSpan.FromSeconds(1);

    private object? _configs;
    private KafkaPrincipal? _principal;
    private string? _clientId;
    private RateQuota? _producer;
    private RateQuota? _consumer;
    private RateQuota? _work;
    private RateQuota? _mutation;
    private TimeSpan _startedAt;

    /// <summary>The work time in ticks, or -1 while the broker works on the request.</summary>
    private long _worked;

    /// <summary>The most bytes that a Fetch response should have, so that the client need not wait for longer than the burst.</summary>
    public int MaxFetchBytes =>
        _consumer is null ? int.MaxValue : (int)Math.Min(_consumer.PerSecond * ClientQuotas.Burst.TotalSeconds, int.MaxValue);

    /// <summary>Finds the quotas again if they, the user or the client id have changed.</summary>
    public void Identify(KafkaPrincipal principal, string clientId)
    {
        MetadataImage image = quotas.Image;
        if (ReferenceEquals(_configs, image.Configs) && ReferenceEquals(_principal, principal) && ReferenceEquals(_clientId, clientId))
            return;
        _configs = image.Configs;
        _principal = principal;
        _clientId = clientId;
        _producer = Find(QuotaConfigs.Producer);
        _consumer = Find(QuotaConfigs.Consumer);
        _work = Find(QuotaConfigs.Request, NanosecondsOfPercent);
        _mutation = Find(QuotaConfigs.Mutation, PartsOfMutation);

        // The broker's own clients work for all users, so neither a default quota nor that of a user named "broker" applies to them.
        RateQuota? Find(string key, double unit = 1) =>
            principal == KafkaPrincipal.Broker ? null : quotas.Find(key, principal.Name, clientId, unit);
    }

    /// <returns>How long the client must wait before its next request.</returns>
    public TimeSpan Produced(long bytes) => Count(_producer, bytes);

    /// <inheritdoc cref="Produced"/>
    public TimeSpan Fetched(long bytes) => Count(_consumer, bytes);

    /// <summary>Starts to measure the broker's work for a request.</summary>
    public void StartWork()
    {
        if (_work is not null)
        {
            _startedAt = quotas.Now;
            _worked = -1;
        }
    }

    /// <summary>Stops measuring when the request waits for replicas, records or members of a group. The later work is short, and is not
    /// counted.</summary>
    public void PauseWork()
    {
        if (_work is not null) Interlocked.CompareExchange(ref _worked, (quotas.Now - _startedAt).Ticks, -1);
    }

    /// <summary>Counts the time since <see cref="StartWork"/>.</summary>
    /// <inheritdoc cref="Produced"/>
    public TimeSpan EndWork()
    {
        if (_work is null) return TimeSpan.Zero;
        PauseWork();
        var wait = Count(_work, (long)TimeSpan.FromTicks(Volatile.Read(ref _worked)).TotalNanoseconds);
        return wait < LongestForWork ? wait : LongestForWork;
    }

    /// <summary>Counts partitions that a request creates or deletes (KIP-599).</summary>
    /// <param name="isStrict">If true and the quota is already exceeded, the request is refused, and nothing is counted.</param>
    /// <param name="wait">How long the client must wait before its next request.</param>
    public bool TryMutate(int partitions, bool isStrict, out TimeSpan wait)
    {
        wait = _mutation?.WaitAt(quotas.Now) ?? TimeSpan.Zero;
        if (isStrict && wait > TimeSpan.Zero) return false;
        var after = Count(_mutation, (long)(partitions * PartsOfMutation));
        if (!isStrict) wait = after;
        return true;
    }

    private TimeSpan Count(RateQuota? quota, long amount)
    {
        if (quota is null) return TimeSpan.Zero;
        var now = quotas.Now;
        quota.Count(amount, now);
        return quota.WaitAt(now);
    }
}
