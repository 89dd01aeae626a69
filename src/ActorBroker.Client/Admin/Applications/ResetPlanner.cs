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

    /// <summary>Returns the fewest steps whose reset covers the named ones and can be rebuilt. Repartitioned records are deleted once they
    /// are read, so a rebuild has to begin before each repartition that it depends on.</summary>
    public static List<string> Roots(IReadOnlyDictionary<string, StepRecord> steps, IReadOnlyCollection<string> named)
    {
        var selected = Select(steps, named);
        var needed = KeptInputs(steps, selected).Select(kept => kept.Input.Writer).OfType<string>()
            .Where(writer => steps.GetValueOrDefault(writer) is { Repartitions: true } or { HasIncompleteResults: true }).ToList();
        return needed.Count > 0
            ? Roots(steps, [.. selected, .. needed])
            : selected.FindAll(name => !steps[name].Inputs.Any(input => selected.Contains(input.Writer ?? "")));
    }

    /// <summary>Returns the reasons why a rebuild of the selected steps would lose data, each with its remedy.</summary>
    /// <param name="topics">The existing inputs of the selected steps.</param>
    /// <param name="compacted">The inputs from which compaction has removed records.</param>
    public static IEnumerable<string> Obstacles(
        IReadOnlyDictionary<string, StepRecord> steps, List<string> selected, IReadOnlyDictionary<string, TopicExtent> topics,
        IReadOnlyCollection<string> compacted)
    {
        foreach (var (name, input) in KeptInputs(steps, selected))
        {
            var writer = input.Writer is null ? null : steps.GetValueOrDefault(input.Writer);
            var isPurged = topics.TryGetValue(input.Topic, out var topic) && topic.Id == input.TopicId && input.LacksRecords(topic.Starts);
            if (isPurged || writer is { HasIncompleteResults: true } || (!input.IsTable && compacted.Contains(input.Topic)))
                yield return $"Step '{name}' has processed records that are no longer available in topic '{input.Topic}'. "
                    + (writer is null ? "To" : $"Also reset step '{input.Writer}' to regenerate them. Alternatively, to")
                    + " rebuild from the remaining records, pass --accept-data-loss (AcceptDataLoss in .NET).";
        }
    }

    /// <summary>Returns the inputs of the selected steps that no selected step produces again.</summary>
    public static IEnumerable<(string Step, InputRecord Input)> KeptInputs(
        IReadOnlyDictionary<string, StepRecord> steps, List<string> selected) => selected
        .Where(name => steps[name].Status == StepStatus.Active)
        .SelectMany(name => steps[name].Inputs.Where(input => !selected.Contains(input.Writer ?? "")), (name, input) => (name, input));
}
