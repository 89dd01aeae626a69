using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin.Applications;

namespace ActorBroker.Server.Commands;

/// <summary><c>streams list</c>, <c>describe</c> and <c>reset</c>.</summary>
internal static class StreamsCommands
{
    public static Command List(CommandIo io) =>
        new ClusterVerb(io, "list", "List streams applications with their state and lag").Runs(async (client, output, cancellation) =>
        {
            var admin = new ApplicationAdmin(client);
            var applications = new List<(string Name, List<StreamsStepInfo> Steps)>();
            foreach (var name in await admin.ListAsync(cancellation))
                applications.Add((name, await admin.DescribeAsync(name, cancellation)));
            output.Objects(["APPLICATION", "STATE", "STEPS", "INSTANCES", "LAG"], applications.Select(each => new
            {
                Application = each.Name,
                State = NameOf(StateOf(each.Steps)),
                Steps = each.Steps.Count,
                Instances = each.Steps.Max(step => (int?)step.Instances) ?? 0,
                Lag = each.Steps.TrueForAll(step => step.Lag is not null) ? each.Steps.Sum(step => step.Lag) : null,
            }));
        });

    public static Command Describe(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Show an application's steps with their lag and internal topics");
        var application = Names.One(command, "APPLICATION", "The application ID");
        return command.Runs(async (client, output, cancellation) => output.Objects(
            ["STEP", "STATE", "INSTANCES", "LAG", "INPUTS", "OUTPUT", "GROUP", "INTERNAL-TOPICS", "OPERATOR"],
            (await ReportingAsync(new ApplicationAdmin(client).DescribeAsync(application.Required, cancellation))).Select(step => new
            {
                Step = step.Name,
                State = NameOf(step.State),
                step.Instances,
                step.Lag,
                step.Inputs,
                step.Output,
                step.Group,
                step.InternalTopics,
                step.Operator,
            })));
    }

    public static Command Reset(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "reset", "Delete a stopped application's state so that it is rebuilt on the next start");
        var application = Names.One(command, "APPLICATION", "The application ID");
        var steps = command.Flag<string[]>("--step", "Reset this step and all steps downstream of it; default: all steps", "STEP");
        var execute = command.Switch("--execute", "Reset the steps; by default, only show what would be reset");
        var acceptsLoss = command.Switch("--accept-data-loss",
            "Reset even if some previously processed records are no longer in the input topics");
        return command.Runs(async (client, output, cancellation) =>
        {
            var options =
                new StreamsResetOptions { Steps = steps.Value ?? [], DryRun = !execute.Value, AcceptDataLoss = acceptsLoss.Value };
            var plan = await ReportingAsync(new ApplicationAdmin(client).ResetAsync(application.Required, options, cancellation));
            if (output.IsJson) output.Json(plan);
            else output.Table(["ACTION", "NAME"], ActionsOf(plan));
            if (!output.IsJson && plan.ResultTopics.Count > 0)
                output.Line("The count and aggregate tables for these steps will be empty after the reset until they are rebuilt.");
            foreach (var obstacle in plan.Obstacles) io.Fail(obstacle);
            if (plan.Obstacles.Count > 0) return ExitCode.Failed;
            if (options.DryRun) io.Warn("Nothing was changed. Add --execute to reset these steps.");
            else if (!output.IsJson) output.Line(
                "Reset complete. On its next start, the application will rebuild these steps and append their results again.");
            return ExitCode.Ok;
        });
    }

    private static IEnumerable<object?[]> ActionsOf(StreamsResetPlan plan) =>
    [
        .. plan.Steps.Select(name => new object?[] { "rebuild-step", name }),
        .. plan.DeletedGroups.Select(name => new object?[] { "delete-group", name }),
        .. plan.DeletedTopics.Select(name => new object?[] { "delete-topic", name }),
        .. plan.ResultTopics.Select(name => new object?[] { "keep-topic", name }),
    ];

    private static StreamsStepState StateOf(List<StreamsStepInfo> steps) =>
        steps.Exists(step => step.State == StreamsStepState.Resetting) ? StreamsStepState.Resetting
        : steps.Exists(step => step.State == StreamsStepState.Running) ? StreamsStepState.Running
        : StreamsStepState.Stopped;

    private static string NameOf(StreamsStepState state) => state.ToString().ToLowerInvariant();

    /// <summary>Turns a rejection into an error that the command line prints without a stack trace.</summary>
    private static async Task<T> ReportingAsync<T>(Task<T> request)
    {
        try
        {
            return await request;
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            throw new InvalidDataException(e.Message, e);
        }
    }
}
