using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>An administrator that removes and adds voters during the faults, with requests to any broker. At the end it makes all brokers
/// voters again.</summary>
internal sealed class VoterChanger(ClusterClient cluster, Recorder recorder, int brokers)
{
    private const short DescribeVersion = 2;
    private const int TimeoutMs = 5000;

    /// <summary>A broker that was paused may still have a request for a removal, so the voters must stay complete for some
    /// checks.</summary>
    private const int CompleteChecks = 15;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private int _completeChecks;

    /// <summary>The faults have ended, and no voter is removed any more.</summary>
    public bool IsEnding { get; set; }

    /// <summary>All brokers are voters whose votes count.</summary>
    public bool IsDone => _completeChecks >= CompleteChecks;

    /// <summary>The number of changes that were answered without an error.</summary>
    public int Changes { get; private set; }

    public async Task RunAsync()
    {
        while (!recorder.HasBegun) await cluster.PauseAsync(1);
        while (!IsDone)
        {
            await cluster.PauseAsync(1);
            try
            {
                using var link = await cluster.ConnectAnyAsync();
                await (IsEnding ? CompleteAsync(link)
                    : ChangeAsync(link, new(1 + cluster.Node.Random.Next(brokers)), cluster.Node.Random.Next(2) == 0));
            }
            catch (IOException)
            {
                // The broker may have handled the request or not.
            }
        }
    }

    private async Task CompleteAsync(Link link)
    {
        var answer = await link.AskAsync(DescribeQuorumRequest.OfMetadata(), DescribeVersion, MaxWait);
        var counting = answer.Topics.SelectMany(t => t.Partitions).SelectMany(p => p.CurrentVoters)
            .Where(v => v.LastCaughtUpTimestamp >= 0);
        var missing = Enumerable.Range(1, brokers).Select(id => new BrokerId(id)).Except(counting.Select(v => v.Id)).ToList();
        _completeChecks = missing.Count == 0 ? _completeChecks + 1 : 0;
        foreach (var broker in missing) await ChangeAsync(link, broker, adds: true);
    }

    private async Task ChangeAsync(Link link, BrokerId broker, bool adds)
    {
        var answer = await (adds
            ? link.AskAsync(new AddRaftVoterRequest(null, TimeoutMs, broker, TopicId.None, []), 0, MaxWait)
            : link.AskAsync(new RemoveRaftVoterRequest(null, broker, TopicId.None), 0, MaxWait));
        cluster.Say(
            $"administrator: {answer.ErrorCode} for the {(adds ? "addition" : "removal")} of voter {broker}. {answer.ErrorMessage}");
        if (answer.ErrorCode == ErrorCode.None) Changes++;
        if (answer.ErrorCode == ErrorCode.UnknownServerError)
            recorder.Violations.Add($"a change of voter {broker} failed: {answer.ErrorMessage}");
    }
}
