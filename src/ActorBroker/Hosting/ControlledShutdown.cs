using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Modules;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Asks the controller to elect other leaders for the partitions of a stopping broker. Otherwise clients would wait until the
/// broker is fenced.</summary>
internal sealed class ControlledShutdown(BrokerParts parts, IController controller, ILogger log)
{
    /// <summary>How often the broker checks if there is a controller.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(long brokerEpoch)
    {
        var options = parts.Options.Cluster;
        if (!options.IsClustered || options.ShutdownRetries is not { } retries) return;
        var id = parts.Options.Id;
        var command = new ControllerCommand.ChangeBroker(id, brokerEpoch, BrokerChange.Stop);
        for (var attempt = 0; ; attempt++)
        {
            var asked = controller.AskAsync<ControllerCommand.ChangeBroker.Answer>(command, options.ShutdownBackoff);
            if (!await WhileAnswerableAsync(asked).ConfigureAwait(false)) return;
            try
            {
                var answer = await asked.ConfigureAwait(false);
                if (!answer.Result.IsOk) Log.StopsAsLeader(log, id, answer.Result.Message ?? "");
                if (!answer.Result.IsOk || answer.Leads == 0) return;
                Log.StillLeads(log, id, answer.Leads);
            }
            catch (TimeoutException e)
            {
                Log.StopsAsLeader(log, id, e.Message);
                return;
            }
            if (attempt >= retries) return;
            var pause = Task.Delay(options.ShutdownBackoff, parts.Environment.Time);
            if (!await WhileAnswerableAsync(pause).ConfigureAwait(false)) return;
        }
    }

    /// <summary>Waits for a task unless there is no controller for longer than an election takes. When a whole cluster stops, the last
    /// brokers have no controller.</summary>
    /// <returns>False if there is no controller.</returns>
    private async Task<bool> WhileAnswerableAsync(Task task)
    {
        for (var without = TimeSpan.Zero; !task.IsCompleted; without = parts.Metadata.Controller.IsNone
            ? without + CheckInterval : TimeSpan.Zero)
        {
            if (without > parts.Options.Cluster.QuorumElectionTimeout)
            {
                Log.StopsAsLeader(log, parts.Options.Id, "no controller is reachable.");
                return false;
            }
            await task.WaitAsync(CheckInterval, parts.Environment.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return true;
    }
}
