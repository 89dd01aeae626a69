using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Has the controller elect other leaders for the partitions of a broker that stops. Otherwise clients would wait until the broker is
/// fenced.</summary>
internal sealed class ControlledShutdown(BrokerParts parts, IController controller, ILogger log)
{
    /// <summary>How often the broker checks if there can be a controller.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(ActorSystem system, long brokerEpoch)
    {
        var options = parts.Options.Cluster;
        if (!options.IsClustered || options.ShutdownRetries is not { } retries) return;
        var (id, cluster) = (parts.Options.Id, Cluster.Get(system));
        var command = new ControllerCommand.ChangeBroker(id, brokerEpoch, BrokerChange.Stop);
        for (var attempt = 0; ; attempt++)
        {
            var asked = controller.AskAsync<ControllerCommand.ChangeBroker.Answer>(command, options.ShutdownBackoff);
            if (!await WhileAnswerableAsync(asked, cluster).ConfigureAwait(false)) return;
            try
            {
                var answer = await asked.ConfigureAwait(false);
                if (!answer.Verdict.IsOk) Log.StopsAsLeader(log, id, answer.Verdict.Message ?? "");
                if (!answer.Verdict.IsOk || answer.Leads == 0) return;
                Log.StillLeads(log, id, answer.Leads);
            }
            catch (TimeoutException e)
            {
                Log.StopsAsLeader(log, id, e.Message);
                return;
            }
            if (attempt >= retries) return;
            var pause = Task.Delay(options.ShutdownBackoff, parts.Environment.Time);
            if (!await WhileAnswerableAsync(pause, cluster).ConfigureAwait(false)) return;
        }
    }

    /// <summary>Waits for a task as long as there can be a controller. When a whole cluster stops, the last brokers have none.</summary>
    /// <returns><c>false</c>: there is no controller.</returns>
    private async Task<bool> WhileAnswerableAsync(Task task, Cluster cluster)
    {
        using var checks = new PeriodicTimer(CheckInterval, parts.Environment.Time);
        while (!task.IsCompleted)
        {
            if (IsAlone(cluster))
            {
                Log.StopsAsLeader(log, parts.Options.Id, "a majority of the voters is unreachable.");
                return false;
            }
            await Task.WhenAny(task, checks.WaitForNextTickAsync().AsTask()).ConfigureAwait(false);
        }
        return true;
    }

    /// <summary>The cluster has downed this node, or the node reaches no majority of the voters.</summary>
    private bool IsAlone(Cluster cluster)
    {
        if (cluster.IsTerminated || cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Removed) return true;
        var state = cluster.State;
        var inReach = state.Members.Except(state.Unreachable).Where(member => member.Status != MemberStatus.Exiting)
            .Select(BrokerRole.Of).ToHashSet();
        var voters = parts.Voters.Current;
        return voters.Count(voter => inReach.Contains(voter.Id)) <= voters.Length / 2;
    }
}
