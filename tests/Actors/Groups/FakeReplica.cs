using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Groups;

/// <summary>A simple replica actor with a real log in memory. It can delay its answers to appends, or refuse appends.</summary>
internal sealed class FakeReplica : ReceiveActor
{
    private readonly PartitionLog _log;
    private readonly List<(AppendRequest Request, Offset BaseOffset)> _held = [];
    private bool _holds;
    private ErrorCode _refusal;
    private int _uncommitted;
    private bool _canCommit = true;
    private int _reads;
    private Offset _deletedBefore;

    /// <summary>Write appends, but do not answer them until <see cref="Release"/>.</summary>
    public sealed record Hold;

    /// <summary>Answer all appends, maybe with an error although the log has them.</summary>
    public sealed record Release(ErrorCode Error = ErrorCode.None);

    /// <summary>Refuse appends.</summary>
    public sealed record Refuse(ErrorCode Error);

    /// <summary>Keep the high watermark this number of records below the log end.</summary>
    /// <param name="CanCommit">Enough replicas are in sync to commit them.</param>
    public sealed record Uncommitted(int Records, bool CanCommit = true);

    /// <summary>Report this offset as the start of the log.</summary>
    public sealed record DeleteBefore(Offset Offset);

    /// <summary>The answer is the number of reads.</summary>
    public sealed record CountReads;

    public FakeReplica(PartitionLog log)
    {
        _log = log;
        Receive<AppendRequest>(append =>
        {
            if (_refusal is not ErrorCode.None)
            {
                append.Refused(_refusal);
                return;
            }
            var at = _log.Append(append.Batch, append.Header, Epoch.Zero, nowMs: 0).BaseOffset;
            if (_holds) _held.Add((append, at));
            else append.Appended(at, Offset.Zero);
        });
        Receive<ReadRequest>(Read);
        Receive<Replica.FindEpochEnd>(find => Sender.Tell(new Replica.EpochEndFound(ErrorCode.None, new(find.Epoch, _log.LogEndOffset))));
        Receive<DeleteBefore>(delete => _deletedBefore = delete.Offset);
        Receive<Hold>(_ => _holds = true);
        Receive<Release>(release =>
        {
            _holds = false;
            foreach (var (append, at) in _held)
            {
                if (release.Error is ErrorCode.None) append.Appended(at, Offset.Zero);
                else append.Refused(release.Error);
            }
            _held.Clear();
        });
        Receive<CountReads>(_ => Sender.Tell(_reads));
        Receive<Uncommitted>(uncommitted => (_uncommitted, _canCommit) = (uncommitted.Records, uncommitted.CanCommit));
        Receive<Refuse>(refuse => _refusal = refuse.Error);
    }

    public static PartitionLog NewLog(TopicPartition partition)
    {
        var files = new InMemoryFileSystem(TimeProvider.System);
        files.CreateDirectory("/data");
        var place = new LogPlace(files, $"/data/{partition}", partition, new TopicId(7));
        return PartitionLog.Open(place, LogConfig.Default, default, nowMs: 0, NullLogger.Instance);
    }

    private void Read(ReadRequest read)
    {
        _reads++;
        var end = _log.LogEndOffset;
        var start = Offset.Max(_log.LogStartOffset, _deletedBefore);
        if (read.From < _deletedBefore)
        {
            read.Answer(ErrorCode.OffsetOutOfRange, end, end, start, end);
            return;
        }
        var found = _log.TryRead(read.From, end, read.MaxBytes, read.MinOneBatch, out var range);
        read.Found(found && !range.IsEmpty ? range : null, endsEarly: false, null);
        var committed = new Offset(end.Value - _uncommitted);
        read.CanCommit = _canCommit;
        read.Answer(ErrorCode.None, committed, committed, start, Offset.Max(end, committed));
    }
}
