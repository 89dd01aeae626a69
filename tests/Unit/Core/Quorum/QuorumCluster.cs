using System.Collections.Immutable;
using System.Text;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Quorum;

/// <summary>Voters and candidates. Messages arrive at once, but each candidate reaches only some of the voters.</summary>
internal sealed class QuorumCluster
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly Dictionary<CandidateId, (QuorumCandidate Candidate, HashSet<int> Reaches)> _candidates = [];
    private readonly Queue<Action> _messages = new();
    private readonly ImmutableArray<VoterAddress> _configured;
    private ulong _disk;
    private TimeSpan _now;

    public QuorumCluster(int voters = 3)
    {
        while (Nodes.Count < voters) AddNode();
        _configured = [.. Enumerable.Range(0, voters).Select(VoterNode.AddressOf)];
    }

    public List<VoterNode> Nodes { get; } = [];

    /// <summary>Effects of all candidates, without messages.</summary>
    public List<CandidateEffect> Effects { get; } = [];

    public TimeSpan Now => _now;

    /// <summary>Adds a broker that is no voter.</summary>
    public void AddNode() => Nodes.Add(new VoterNode(new(Nodes.Count), ++_disk));

    /// <summary>The <see cref="QuorumCandidate.AwaitsAllVotesUntil"/> of the candidates that are created later.</summary>
    public TimeSpan AwaitsAllVotesUntil { get; set; }

    /// <summary>Changes each request on its way, for example into that of an earlier release.</summary>
    public Func<QuorumRequest, QuorumRequest> Translate { get; set; } = static request => request;

    /// <summary>The requests that have reached a voter.</summary>
    public List<CandidateEffect.Send> Sent { get; } = [];

    public QuorumCandidate Candidate(params int[] reaches) => CandidateOn(_candidates.Count, reaches);

    public QuorumCandidate CandidateOn(int broker, params int[] reaches)
    {
        var id = new CandidateId(new(broker), _candidates.Count + 1);
        var candidate = new QuorumCandidate(id, Timeout, VoterNode.Limits) { AwaitsAllVotesUntil = AwaitsAllVotesUntil };
        _candidates.Add(id, (candidate, [.. reaches]));
        return candidate;
    }

    /// <summary>From now on the candidate's messages reach these voters only.</summary>
    public void Reach(QuorumCandidate candidate, params int[] voters)
    {
        var reaches = _candidates.Values.Single(c => c.Candidate == candidate).Reaches;
        reaches.Clear();
        reaches.UnionWith(voters);
    }

    /// <summary>Campaigns until it wins, or has tried often enough.</summary>
    public bool Win(QuorumCandidate candidate)
    {
        for (var tries = 0; tries < 5 && !candidate.MayAppend; tries++)
        {
            candidate.Campaign(_configured, _now);
            Run();
        }
        return candidate.MayAppend;
    }

    /// <returns>Whether the entry is committed when all messages have arrived.</returns>
    public bool Append(QuorumCandidate candidate, string text)
    {
        var offset = candidate.Append([Encoding.UTF8.GetBytes(text)], _now);
        Run();
        return candidate.Committed > offset;
    }

    /// <returns>Whether the leader is confirmed when all messages have arrived.</returns>
    public bool Confirm(QuorumCandidate leader)
    {
        var earlier = Effects.Count;
        leader.ConfirmLeadership(_now);
        Run();
        return Effects.Skip(earlier).OfType<CandidateEffect.Confirmed>().Any();
    }

    /// <inheritdoc cref="Change"/>
    public VoterOutcome Add(QuorumCandidate leader, int voter, int attempts = 10) =>
        Change(leader, attempts, () => leader.AddVoter(VoterNode.AddressOf(voter), _now));

    /// <inheritdoc cref="Change"/>
    public VoterOutcome Remove(QuorumCandidate leader, int voter, int attempts = 10) =>
        Change(leader, attempts, () => leader.RemoveVoter(new(voter), UInt128.Zero, _now));

    public void Compact(QuorumCandidate candidate, Offset end, string state)
    {
        candidate.Compact(end, Encoding.UTF8.GetBytes(state), _now);
        Run();
    }

    public void LoseDisk(int voter)
    {
        Nodes[voter].LoseDisk(++_disk);
        Run();
    }

    public void InsertForeignDisk(int voter, Epoch votedEpoch)
    {
        Nodes[voter].InsertForeignDisk(++_disk, Nodes.Count, votedEpoch);
        Run();
    }

    /// <summary>Time passes, so that lost requests are repeated.</summary>
    public void Tick(QuorumCandidate candidate, int times = 5)
    {
        for (; times > 0; times--)
        {
            _now += Timeout;
            candidate.Tick(_now);
            Run();
        }
    }

    public static string[] Texts(IEnumerable<QuorumEntry> entries) =>
        [.. entries.Where(e => e.Voters is null).Select(e => Encoding.UTF8.GetString(e.Events.Span))];

    public string[] Committed(int voter) => Texts(Nodes[voter].Committed);

    /// <summary>Repeats a change while it is pending.</summary>
    private VoterOutcome Change(QuorumCandidate leader, int attempts, Func<VoterOutcome> attempt)
    {
        while (true)
        {
            var outcome = attempt();
            Run();
            if (!outcome.IsPending || --attempts == 0) return outcome;
            Tick(leader, times: 1);
        }
    }

    private void Run()
    {
        do
        {
            if (_messages.TryDequeue(out var deliver)) deliver();
            foreach (var node in Nodes) node.Run(Answer);
            foreach (var (candidate, reaches) in _candidates.Values)
                while (candidate.TryTakeEffect(out var effect))
                    if (effect is not CandidateEffect.Send send) Effects.Add(effect);
                    else if (reaches.Contains(send.To.Id.Value)) _messages.Enqueue(() => Deliver(send));
        }
        while (_messages.Count > 0);
    }

    private void Deliver(CandidateEffect.Send send)
    {
        Sent.Add(send);
        Nodes[send.To.Id.Value].Receive(Translate(send.Request));
    }

    private void Answer(CandidateId to, QuorumResponse answer)
    {
        var (candidate, reaches) = _candidates[to];
        if (reaches.Contains(answer.Voter.Id.Value)) _messages.Enqueue(() => candidate.Receive(answer, _now));
    }
}
