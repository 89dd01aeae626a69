namespace ActorBroker.Client.Admin.Applications;

/// <summary>Decides which steps a reset covers, and whether they can be rebuilt.</summary>
internal static class ResetPlanner
{
    /// <summary>Returns the named steps and all steps downstream of them, in alphabetical order.</summary>
    /// <param name="named">The steps to reset, or none for the whole application.</param>
    /// <exception cref="ArgumentException">The application has no such step.</exception>
    public static List<string> Select(IReadOnlyDictionary<string, StepRecord> steps, IReadOnlyCollection<string> named)
    {
        if (named.FirstOrDefault(name => !steps.ContainsKey(name)) is { } unknown)
            throw new ArgumentException($"Unknown step '{unknown}'. The application's steps are: {string.Join(", ", steps.Keys.Order())}.");
        var selected = new SortedSet<string>(named.Count == 0 ? steps.Keys : named, StringComparer.Ordinal);
        // An interrupted reset is always completed.
        selected.UnionWith(steps.Keys.Where(name => steps[name].Status == StepStatus.Resetting));
        for (var count = 0; count != selected.Count;)
        {
            count = selected.Count;
            selected.UnionWith(steps.Keys.Where(name => steps[name].Inputs.Any(input => selected.Contains(input.Writer ?? ""))).ToList());
        }
        return [.. selected];
    }

    /// <summary>Returns the reasons why the selected steps can't be rebuilt, each with its remedy.</summary>
    /// <param name="topics">The existing inputs of the selected steps.</param>
    public static IEnumerable<string> Obstacles(
        IReadOnlyDictionary<string, StepRecord> steps, List<string> selected, IReadOnlyDictionary<string, TopicExtent> topics,
        bool acceptsDataLoss)
    {
        foreach (var name in selected.Where(name => steps[name].Status == StepStatus.Active))
            foreach (var input in steps[name].Inputs.Where(input => !selected.Contains(input.Writer ?? "")))
            {
                var writer = input.Writer is null ? null : steps.GetValueOrDefault(input.Writer);
                var isPurged = topics.TryGetValue(input.Topic, out var topic) && topic.Id == input.TopicId && input.LacksRecords(topic.Starts);
                if (writer is { HasIncompleteResults: true })
                    yield return $"Step '{name}' needs the older results in topic '{input.Topic}', which are unreadable or gone. "
                        + $"Reset step '{input.Writer}' too.";
                else if (isPurged && !acceptsDataLoss)
                    yield return $"Topic '{input.Topic}' no longer has all records that step '{name}' has processed. "
                        + (writer is null ? "To" : $"Reset step '{input.Writer}' too, which produces them again. Or, to")
                        + " rebuild from the remaining records, pass --accept-data-loss (AcceptDataLoss in .NET).";
            }
    }
}
