using ActorBroker.Client;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Streams.Running;
using ActorBroker.Streams.Serialization;
using ActorBroker.Streams.Tasks;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Deployment;

/// <summary>A step that may run: its topics exist, and its record is stored.</summary>
internal sealed record DeployedStep(StepTopics Topics, StepRecord Record);

/// <summary>Verifies steps against the application's metadata topic, creates their topics, and stores their records.</summary>
/// <param name="steps">Steps of one topology, each after those whose results it reads.</param>
internal sealed class StepDeployer(KafkaClient client, IReadOnlyList<Step> steps, StreamsOptions options, ILogger log)
{
    private readonly MetadataTopic _metadata = new(client, steps[0].Topology.ApplicationId);
    private readonly TopicSetup _setup = new(client);

    /// <returns>The steps by name.</returns>
    /// <exception cref="TopologyException">The steps don't fit their state or their topics.</exception>
    public async Task<Dictionary<string, DeployedStep>> DeployAsync(CancellationToken cancellation)
    {
        try
        {
            // The first plan only reads, so a rejected deployment leaves no topics behind.
            await ExplainingAsync(steps[0], _setup.EnsureMetadataAsync(steps[0], _metadata.Name, cancellation)).ConfigureAwait(false);
            var plan = await ExplainingAsync(steps[0], PlanAsync(cancellation)).ConfigureAwait(false);
            var topics = new Dictionary<string, StepTopics>();
            foreach (var step in steps)
                topics[step.Name] = await ExplainingAsync(step, _setup.PrepareAsync(step, options, cancellation)).ConfigureAwait(false);
            if (plan.Changes().Count > 0) plan = await ExplainingAsync(steps[0], StoreAsync(cancellation)).ConfigureAwait(false);
            return topics.ToDictionary(step => step.Key, step => new DeployedStep(step.Value, plan.Records[step.Key]));
        }
        catch (InvalidDataException e)
        {
            throw new TopologyException($"{e.Message} Delete that record, or use a different application ID.", e);
        }
    }

    private static async Task<T> ExplainingAsync<T>(Step step, Task<T> request)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (KafkaException e) when (StepPermissions.Explain(step, e) is { } refused)
        {
            throw refused;
        }
    }

    private async Task<Redeployment> PlanAsync(CancellationToken cancellation)
    {
        var stored = await _metadata.ReadAsync(cancellation).ConfigureAwait(false);
        while (true)
            try
            {
                return await PlanAsync(stored, topicsExist: false, cancellation).ConfigureAwait(false);
            }
            catch (TopologyException)
            {
                // Another instance of this version may have deployed it meanwhile, and already be running.
                var current = await _metadata.ReadAsync(cancellation).ConfigureAwait(false);
                if (MetadataTopic.ToJson(current) == MetadataTopic.ToJson(stored)) throw;
                stored = current;
            }
    }

    private async Task<Redeployment> StoreAsync(CancellationToken cancellation)
    {
        Redeployment plan = null!; // UpdateAsync calls the function at least once.
        await _metadata.UpdateAsync(
            async stored =>
            {
                plan = await PlanAsync(stored, topicsExist: true, cancellation).ConfigureAwait(false);
                return plan.Changes();
            },
            cancellation).ConfigureAwait(false);
        foreach (var note in plan.Notes) Log.DeploymentNote(log, steps[0].Topology.ApplicationId, note);
        return plan;
    }

    private async Task<Redeployment> PlanAsync(Dictionary<string, StepRecord> stored, bool topicsExist, CancellationToken cancellation)
    {
        var topics = new Dictionary<string, TopicExtent>();
        foreach (var step in steps)
        {
            var names = step.Inputs.Select(input => input.Topic).Append(step.Output).Append(step.Changelog).Except(topics.Keys).ToList();
            var reading = Task.WhenAll(names.Select(name => ExtentAsync(name, topicsExist, cancellation)));
            foreach (var (name, extent) in names.Zip(await ExplainingAsync(step, reading).ConfigureAwait(false)))
                if (extent is not null) topics[name] = extent;
        }
        var groups = new Dictionary<string, GroupProgress>();
        if (steps.Any(step => stored.TryGetValue(step.Name, out var old) && HasOtherShapes(step.Declare(), old)))
            foreach (var name in stored.Keys)
                groups[name] = await GroupProgress
                    .ReadAsync(client, ApplicationNames.Group(steps[0].Topology.ApplicationId, name), cancellation).ConfigureAwait(false);
        return Redeployment.Plan(steps, new(stored, topics, groups), options.FailOnDataLoss);
    }

    private static bool HasOtherShapes(StepRecord declared, StepRecord old) => !ShapeChanges.AreEqual(declared.Results, old.Results)
        || (declared.States is [var state] && old.States is [.., var stored] && !ShapeChanges.AreEqual(state, stored));

    /// <param name="exists">True to wait for a new topic that not all brokers know yet.</param>
    private Task<TopicExtent?> ExtentAsync(string topic, bool exists, CancellationToken cancellation) => Retry.RunAsync(
        client.Options,
        async token => await TopicExtent.ReadAsync(client, topic, token).ConfigureAwait(false)
            ?? (exists ? throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic '{topic}' does not exist") : null),
        cancellation);
}
