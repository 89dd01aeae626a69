using ActorBroker.Core.Controller.Quorum;
using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>Runs <see cref="QuorumCandidate"/>: campaigns, and sends requests to the voters.</summary>
internal sealed partial class ControllerActor
{
    private const int TimeoutsPerWarning = 5;

    private readonly QuorumCandidate _quorum;
    private readonly long _started;
    private readonly ElectionTimer _electionTimer;

    /// <summary>When the last warning about a missing controller was logged, or zero.</summary>
    private TimeSpan _warnedAt;
    private int _campaigns;
    private bool _isElected;

    private sealed record Tick;

    private sealed record Campaign;

    private TimeSpan Now => _parts.Time.GetElapsedTime(_started);

    protected override void PreStart()
    {
        StartCampaign();
        RunEffects();
        SetTick();
    }

    protected override void PostStop()
    {
        const string reason = "The controller stopped; a new controller is starting.";
        foreach (var decided in _committing?.Decisions ?? []) Fail(decided.Work, reason);
        while (_requests.TryTake(out var request, out var sender)) Fail(new Work(request.Command, request, sender), reason);
    }

    /// <summary>Starts or stops the tick. A controller without a cluster has nothing to retry while it is idle.</summary>
    private void SetTick()
    {
        var isNeeded = !_isElected || _committing is not null || IsClustered;
        if (isNeeded == Timers.IsTimerActive(new Tick())) return;
        if (isNeeded) Timers.StartPeriodicTimer(new Tick(), new Tick(), _parts.RequestTimeout / 2);
        else Timers.Cancel(new Tick());
    }

    private void CampaignAgainOrTick()
    {
        if (!_isElected && _electionTimer.TryExpire(Now, _quorum.AwaitsResponse)) StartCampaign();
        else _quorum.Tick(Now);
        if (_quorum.NeedsSnapshot && _committing is null && !AwaitsRaise) WriteSnapshot(_quorum.Committed);
        if (_quorum.MayAppend) TickVoters();
    }

    private void Answered(QuorumResponse answer)
    {
        var stage = _quorum.Stage;
        _quorum.Receive(answer, Now);
        if (_quorum.Stage != stage) _electionTimer.Restart(Now);
    }

    private void StartCampaign()
    {
        if (_isElected) return;
        if (_campaigns > 0 && Now - _warnedAt >= TimeoutsPerWarning * _parts.ElectionTimeout)
        {
            _warnedAt = Now;
            Log.NotElected(_log, _campaigns, _quorum.Describe());
        }
        _campaigns++;
        _electionTimer.Restart(Now);
        _quorum.Campaign(_parts.Voters(), Now);
        Log.Campaigns(_log, _quorum.Epoch);
    }

    private void RunEffects()
    {
        while (_quorum.TryTakeEffect(out var effect))
        {
            switch (effect)
            {
                case CandidateEffect.Send(var to, var request): _parts.VoterAt(to).Tell(request, Self); break;
                case CandidateEffect.Won won:
                    _isElected = true;
                    Log.Elected(_log, won.Epoch, _quorum.Committed);
                    Recover(won);
                    Context.Parent.Tell(new Elected(won.Epoch, _state.Image.ClusterId));
                    break;
                case CandidateEffect.Committed(var end): Committed(end); break;
                case CandidateEffect.Confirmed: Complete(_committing!); break;
                case CandidateEffect.Lost lost: Lost(lost); break;
                case CandidateEffect.ForeignVoter(var voter): Log.ForeignVoter(_log, voter); break;
                case CandidateEffect.RestoredVoter(var voter): Log.RestoredVoter(_log, voter); break;
                case CandidateEffect.JournalReplaced(var voter):
                    Log.JournalReplaced(_log, voter);
                    if (_isElected) Context.Stop(Self);
                    break;
                default: throw new ArgumentOutOfRangeException(nameof(effect), effect, "Unsupported effect.");
            }
        }
    }

    private void Lost(CandidateEffect.Lost lost)
    {
        if (_isElected)
        {
            Log.Replaced(_log, lost.Winner.Broker, _quorum.Epoch, lost.To);
            Context.Stop(Self);
            return;
        }
        var pause = _electionTimer.Lost(Now);
        if (pause == TimeSpan.Zero) StartCampaign();
        else Timers.StartSingleTimer(new Campaign(), new Campaign(), pause);
    }
}
