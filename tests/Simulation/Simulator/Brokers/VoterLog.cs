namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>The state of a broker as a voter, from its log.</summary>
internal sealed class VoterLog
{
    private bool _isOpen;
    private bool _isNew;

    /// <summary>The voter has read its disk, and the journal has the disk's id.</summary>
    public bool Counts => _isOpen && !_isNew;

    /// <summary>The current process has logged that no controller can be elected, and how to recover.</summary>
    public bool HasReportedNoQuorum { get; private set; }

    /// <summary>A new process: its disk was not read yet.</summary>
    public void Starts()
    {
        _isOpen = false;
        HasReportedNoQuorum = false;
    }

    /// <summary>The journal was replaced by an earlier copy, which has its own disk id.</summary>
    public void RollsBack() => _isNew = false;

    /// <param name="entry">Name of the voter's log entry.</param>
    public void Logs(string? entry)
    {
        switch (entry)
        {
            case nameof(Controller.Log.VoterOpened):
                _isOpen = true;
                break;
            case nameof(Controller.Log.DamagedJournal): // On a full disk, the new journal may not be opened for a while.
                _isOpen = false;
                break;
            case nameof(Controller.Log.VoterIsNew):
                _isOpen = true;
                _isNew = true;
                break;
            case nameof(Controller.Log.NotElected) or nameof(Controller.Log.VotersHaveNoController):
                HasReportedNoQuorum = true;
                break;
            case nameof(Controller.Log.VoterCounts):
                _isNew = false;
                break;
        }
    }
}
