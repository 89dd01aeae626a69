namespace ActorBroker.Journal.Directories;

/// <summary>Runs one kind of background work on a data directory, a step at a time, until the directory is closed. Its next owner must not
/// find this one still at work.</summary>
internal sealed class BackgroundWork(string directory)
{
    private readonly Lock _gate = new();
    private volatile bool _isClosed;

    /// <inheritdoc cref="StorageErrors.Wrap"/>
    /// <returns>False if the directory is closed.</returns>
    public bool TryRun(string doing, Action step)
    {
        lock (_gate)
        {
            if (_isClosed) return false;
            StorageErrors.Wrap(doing, directory, step);
            return true;
        }
    }

    /// <summary>Waits for the running step, and prevents further ones.</summary>
    public void Close()
    {
        _isClosed = true;
        _gate.Enter();
        _gate.Exit();
    }
}
