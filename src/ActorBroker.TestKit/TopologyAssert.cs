using System.Text.Json;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Protocol;
using ActorBroker.Streams;
using ActorBroker.Streams.Deployment;

namespace ActorBroker.TestKit;

/// <summary>Checks, without a broker, whether a new version of a topology is compatible with an earlier version's state.</summary>
public static class TopologyAssert
{
    /// <summary>Applies the checks of <see cref="Topology.StartAsync"/>. It assumes that the previous version has processed all its input
    /// and has stopped, that repartitioned records have been purged, and that all other topics are complete.</summary>
    /// <param name="previous">What <see cref="Topology.Describe"/> returned for the version that is deployed.</param>
    /// <returns>The warnings that would be logged at startup, such as migration warnings.</returns>
    /// <exception cref="TopologyException">The topology would fail to start. The message lists each incompatible change and how to resolve
    /// it.</exception>
    /// <exception cref="JsonException">The text is not a topology description.</exception>
    public static IReadOnlyList<string> CanUpgrade(string previous, Topology next)
    {
        next.Validate(new(StateDirectory: ""));
        var steps = MetadataTopic.FromJson<Dictionary<string, StepRecord>>(previous);
        var topics = new Dictionary<string, TopicExtent>();
        var groups = new Dictionary<string, GroupProgress>();
        foreach (var (name, step) in steps.ToList())
        {
            var changelog = ApplicationNames.Changelog(next.ApplicationId, name);
            foreach (var topic in step.Inputs.Select(input => input.Topic).Append(step.Output).Append(changelog))
                topics.TryAdd(topic, new(Id: topic, Starts: [0], Ends: [1]));
            foreach (var input in step.Inputs.Where(input => input.Writer is { } writer && steps[writer].Repartitions))
                topics[input.Topic] = topics[input.Topic] with { Starts = [1] };
            groups[name] = new(Members: 0, step.Inputs.ToDictionary(input => new TopicPartition(input.Topic, 0), _ => new Offset(1)));
            var inputs = Array.ConvertAll(step.Inputs, input => input with { TopicId = input.Topic });
            steps[name] = step with { Inputs = inputs, ChangelogId = changelog, OutputId = step.Output };
        }
        return Redeployment.Plan(next.Steps, new(steps, topics, groups), failsOnDataLoss: true).Notes;
    }

    /// <summary>Works like <see cref="CanUpgrade(string, Topology)"/>, for a previous version whose code is still available.</summary>
    /// <exception cref="TopologyException">The topology would fail to start.</exception>
    /// <exception cref="ArgumentException">The topologies have different application IDs.</exception>
    public static IReadOnlyList<string> CanUpgrade(Topology previous, Topology next) => previous.ApplicationId == next.ApplicationId
        ? CanUpgrade(previous.Describe(), next)
        : throw new ArgumentException("The topologies have different application IDs, so they share no state.", nameof(next));
}
