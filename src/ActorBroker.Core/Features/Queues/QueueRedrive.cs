using ActorBroker.Core.DeadLetters;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using static ActorBroker.Protocol.Kafka.RedriveQueueResponse;

namespace ActorBroker.Core.Queues;

/// <summary>Decides what one <see cref="RedriveQueueRequest"/> does with each message of a queue.</summary>
/// <remarks>The scan ends after the messages that were ready at its start, so a letter that fails again at once is not moved
/// twice.</remarks>
/// <param name="obstacleOf">Returns why an origin does not allow a redrive, or null if it does.</param>
internal sealed class QueueRedrive(RedriveQueueRequest request, Func<string, string?> obstacleOf) : IQueueScan
{
    /// <summary>Consumers don't get the held messages, and a queue has a limited number of messages in flight.</summary>
    public const int MaxHeld = 10_000;

    private const int MaxReturnedBytes = 4 << 20;

    private readonly HashSet<string> _targets = new(request.Targets, StringComparer.Ordinal);
    private readonly Dictionary<(string? Origin, string? Obstacle, bool IsMoved), long> _outcomes = [];
    private readonly List<DeadLetterEntry> _deadLetters = [];

    /// <summary>The origins that have rejected a message, with the reason. Later messages don't overtake that one.</summary>
    private readonly Dictionary<string, string> _failed = new(StringComparer.Ordinal);

    /// <summary>The ready messages at the start, or null before the first message.</summary>
    private long? _messages;
    private long _examined;
    private long _selected;
    private long _moved;
    private long _returnedBytes;

    /// <summary>Returns how an obstacle names an origin.</summary>
    public Func<string, string> DisplayNameOf { get; init; } = static name => name;

    public Settlement Settlement { get; private set; } = Settlement.Unsent;

    public bool WantsMore => _examined < Math.Min(request.MaxExamined, _messages ?? long.MaxValue) && _examined - _moved < MaxHeld
        && _selected < (request.Filter.Offsets?.Length ?? long.MaxValue)
        && (request.MaxReturned <= 0 || (_deadLetters.Count < request.MaxReturned && _returnedBytes < MaxReturnedBytes));

    /// <summary>Returns why the fields of a request contradict each other or exceed a limit, or null if the request is valid.</summary>
    public static string? ProblemWith(RedriveQueueRequest request) => request switch
    {
        { Filter.Offsets.Length: > DeadLetterFilter.MaxOffsets } => $"A request can select at most {DeadLetterFilter.MaxOffsets} offsets.",
        { Discards: true, Targets.Length: > 0 } or { Discards: true, Replacement: not null } =>
            "A request can't both discard messages and redrive them.",
        { Replacement: not null, Filter.Offsets: not [_] } => "A request with a replacement value must select exactly one offset.",
        _ => null,
    };

    /// <summary>Returns the headers of the record that a redrive sends.</summary>
    public static RecordHeader[] HeadersOf(RecordHeader[] deadLetter, DeadLetterInfo info, byte[]? key) =>
        Death.RestoreRoute(Array.FindAll(deadLetter, DeadLetterInfo.IsCopied), info, key);

    public void Counted(long messages) => _messages ??= messages;

    /// <returns>The record that the caller must publish before it calls <see cref="Published"/>, or null if it publishes none.</returns>
    public (string Origin, RecordCopy Record)? Examine(Offset offset, RecordCopy record, long nowMs)
    {
        _examined++;
        Settlement = Settlement.Unsent;
        var view = record.View;
        var headers = view.Headers.ToArray();
        var key = view.HasKey ? view.Key.ToArray() : null;
        var value = view.HasValue ? view.Value.ToArray() : null;
        var info = DeadLetterInfo.Read(headers);
        if (!request.Filter.Matches(new(0, offset), info, key, view.TimestampMs)) return null;
        // A queue that retries by dead-lettering also holds new work, which only its offset can select for deletion.
        if (request.Discards && info is null && request.Filter.Offsets is null) return null;
        _selected++;
        if (request.MaxReturned > 0) Describe(offset, view.TimestampMs, key, value, info);
        if (request.Discards)
        {
            Settlement = Settlement.Accept;
            Count(origin: null, obstacle: null, isMoved: true);
            return null;
        }

        if (Redrive.ObstacleOf(info, key, value) is { } unsendable)
        {
            Count(origin: null, unsendable, isMoved: false);
            return null;
        }

        var origin = info!.Topic!; // A letter without an origin has an obstacle.
        var obstacle = _failed.GetValueOrDefault(origin) ?? obstacleOf(origin);
        if (obstacle is not null || !_targets.Contains(origin))
        {
            Count(origin, obstacle, isMoved: false);
            return null;
        }

        key = Redrive.KeyOf(info, key);
        return (origin, RecordCopy.Of(offset, nowMs, Optional(key), Optional(request.Replacement ?? value), HeadersOf(headers, info, key)));
    }

    (string Target, RecordCopy Record)? IQueueScan.Examine(Delivered message, RecordCopy record, long nowMs) =>
        Examine(message.Offset, record, nowMs);

    public void Published(string target, string? failure)
    {
        if (failure is null) _moved++;
        else _failed.TryAdd(target, $"was rejected by '{DisplayNameOf(target)}' ({failure})");
        Count(target, failure is null ? null : _failed[target], isMoved: failure is null);
    }

    public RedriveQueueResponse ToResponse() => new(
        ErrorCode.None, null, _messages ?? 0, _examined,
        [.. _outcomes.Select(each => new Outcome(each.Key.Origin, each.Key.Obstacle, each.Key.IsMoved, each.Value))], [.. _deadLetters]);

    private static OptionalBytes Optional(byte[]? bytes) => bytes is null ? OptionalBytes.Null : OptionalBytes.FromSpan(bytes);

    private void Count(string? origin, string? obstacle, bool isMoved) =>
        _outcomes[(origin, obstacle, isMoved)] = _outcomes.GetValueOrDefault((origin, obstacle, isMoved)) + 1;

    private void Describe(Offset offset, long timestampMs, byte[]? key, byte[]? value, DeadLetterInfo? info)
    {
        var headers = info is null ? [] : (info with { History = null }).ToHeaders([], topic: null);
        var described = Array.ConvertAll(headers, header => new Header(header.Key, header.Value));
        var start = request.MaxValueBytes > 0 ? value?[..Math.Min(value.Length, request.MaxValueBytes)] : null;
        _deadLetters.Add(new(offset, timestampMs, key, described, start, value?.Length ?? 0));
        _returnedBytes += (key?.Length ?? 0) + (start?.Length ?? 0) + headers.Sum(header => header.Key.Length + header.Value!.Length);
    }
}
