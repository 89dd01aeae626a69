using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>A replica and the data directory that it should have.</summary>
internal sealed record DirectoryMove(BrokerId Broker, TopicPartition Partition, string Directory);

/// <summary>Starts moves of replicas between the data directories of brokers, and waits for them.</summary>
internal sealed class DirectoryMoves(CommandIo io, KafkaClient client)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>A broker lists no log while it switches to the copy, or opens a new replica.</summary>
    private const int MaxRoundsWithoutLog = 120;

    private readonly LogDirsAdmin _admin = new(client);

    public async Task<List<PartitionOutcome>> StartAsync(IEnumerable<DirectoryMove> moves, CancellationToken cancellation)
    {
        List<PartitionOutcome> outcomes = [];
        foreach (var ofBroker in moves.GroupBy(move => move.Broker))
            outcomes.AddRange(
                await _admin.MoveAsync(ofBroker.Key, ofBroker.Select(move => (move.Partition, move.Directory)), cancellation));
        return outcomes;
    }

    /// <summary>Lets the replicas stay where they are now.</summary>
    public async Task<List<PartitionOutcome>> CancelAsync(IReadOnlyCollection<DirectoryMove> moves, CancellationToken cancellation) =>
        await StartAsync(
            from each in await UndoneAsync(moves, cancellation)
            where each is { IsCopied: true, Present: not null }
            select each.Move with { Directory = each.Present! },
            cancellation);

    /// <summary>The moves whose replicas are not in their directories.</summary>
    /// <returns>Each move, whether the broker copies its replica, and the replica's present directory if the broker lists one.</returns>
    public async Task<List<(DirectoryMove Move, bool IsCopied, string? Present)>> UndoneAsync(
        IReadOnlyCollection<DirectoryMove> moves, CancellationToken cancellation)
    {
        if (moves.Count == 0) return [];
        var logs = (from broker in await _admin.DescribeWithFuturesAsync(
                        [.. moves.Select(m => m.Broker).Distinct()], [.. moves.Select(m => m.Partition.Topic).Distinct()], cancellation)
                    from directory in broker.Directories
                    from topic in directory.Topics
                    from partition in topic.Partitions
                    select (Id: (broker.Broker, new TopicPartition(topic.Name, partition.PartitionIndex)),
                        Log: (directory.LogDir, partition.IsFutureKey)))
            .ToLookup(log => log.Id, log => log.Log);
        return
        [
            .. from move in moves
               let listed = logs[(move.Broker, move.Partition)]
               let target = move.Directory.TrimEnd('/')
               where !listed.Any(log => !log.IsFutureKey && log.LogDir.TrimEnd('/') == target) || listed.Any(log => log.IsFutureKey)
               select (move, listed.Any(log => log.IsFutureKey), listed.Where(log => !log.IsFutureKey).Select(log => log.LogDir)
                   .FirstOrDefault()),
        ];
    }

    /// <exception cref="KafkaException">A move has ended without its result.</exception>
    public async Task WaitAsync(IReadOnlyCollection<DirectoryMove> moves, CancellationToken cancellation)
    {
        using var pause = new PeriodicTimer(Interval, io.Time);
        var rounds = 0;
        while (await UndoneAsync(moves, cancellation) is [_, ..] undone)
        {
            rounds = undone.Exists(each => each.IsCopied) ? 0 : rounds + 1;
            // The command waits a few rounds before it fails, because a response may miss the moment of the switch.
            if (rounds > (undone.TrueForAll(each => each.Present is not null) ? 2 : MaxRoundsWithoutLog))
                throw new KafkaException(
                    ErrorCode.KafkaStorageError,
                    $"Partition '{undone[0].Move.Partition}' was not moved to '{undone[0].Move.Directory}'. The move was canceled, failed, "
                    + $"or was interrupted by a restart. Check the log on broker {undone[0].Move.Broker}.");
            await pause.WaitForNextTickAsync(cancellation);
        }
    }
}
