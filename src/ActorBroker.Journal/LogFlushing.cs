using ActorBroker.Journal.Files;

namespace ActorBroker.Journal;

/// <summary>Flushes a <see cref="PartitionLog"/>.</summary>
internal static class LogFlushing
{
    extension(PartitionLog log)
    {
        /// <inheritdoc cref="LogFlushes.UnflushedRecords"/>
        public long UnflushedRecords => log.Flushes.UnflushedRecords;

        /// <summary><c>flush.messages</c> or a producer reset demands a flush before the written records are acknowledged.</summary>
        public bool MustFlushBeforeAcknowledging => log.UnflushedRecords >= log.Config.FlushMessages || log.Flushes.HasUnflushedReset;

        /// <summary>Flushes the whole log, and waits for it.</summary>
        /// <exception cref="LogStorageException">The flush failed, and the log is offline now.</exception>
        public void Flush(long? nowMs = null)
        {
            var flush = log.BeginFlush();
            try
            {
                flush.Run();
            }
            finally
            {
                log.CompleteFlush(flush, nowMs);
            }
        }

        /// <summary>Collects the files to flush. The owner runs the flush on any thread (<see cref="PendingFlush.RunAll"/> for several
        /// logs at once) and passes it to <see cref="CompleteFlush"/>. Appends may go on meanwhile; only <see cref="Flush"/> may overlap
        /// it.</summary>
        public PendingFlush BeginFlush()
        {
            log.ThrowIfUnusable();
            try
            {
                return log.Flushes.Begin();
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e))
            {
                throw log.Failed(e, "Flushing");
            }
        }

        /// <summary>Advances the recovery point to the flush's end, or takes the log offline if the flush failed.</summary>
        public void CompleteFlush(PendingFlush flush, long? nowMs)
        {
            if (flush.Failure is { } failure) log.Fail(failure);
            else log.Flushes.Complete(flush, nowMs);
        }
    }
}
