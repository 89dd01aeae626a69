using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Protocol;
using ActorBroker.Streams.Serialization;
using ActorBroker.Streams.Tasks;
using Akka.Actor;

namespace ActorBroker.Streams;

/// <summary>
/// The steps of an application. Each step reads one or two topics, keeps per-key state, and writes its results to a topic. All instances
/// that start the same topology share its partitions.
/// </summary>
/// <remarks>A step commits its results, state changes and offsets in a single transaction (KIP-447).</remarks>
public sealed class Topology
{
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly List<Step> _steps = [];

    /// <param name="applicationId">The prefix for the application's groups, transactional IDs and internal topics, like Kafka's
    /// <c>application.id</c>.</param>
    /// <exception cref="ArgumentException">The ID is not valid as part of a topic name.</exception>
    public Topology(string applicationId)
    {
        ApplicationId = CheckedTopic(applicationId);
        LateTopic = CheckedTopic($"{applicationId}-late");
        DeadLetterTopic = CheckedTopic($"{applicationId}-dead-letters");
        CheckedTopic(ApplicationNames.Metadata(applicationId));
    }

    public string ApplicationId { get; }

    /// <summary>The topic for records whose window had closed. These records carry the <see cref="DeadLetterHeaders"/>.</summary>
    public string LateTopic { get; }

    /// <summary>The conventional topic for <see cref="FailurePolicy.DeadLetter"/>. It has the application's prefix, so the
    /// application's ACLs cover it.</summary>
    public string DeadLetterTopic { get; }

    /// <summary>The steps, each after those whose results it reads.</summary>
    internal IReadOnlyList<Step> Steps => _steps;

    /// <summary>Declares a topic that steps read. It must exist when the topology starts.</summary>
    /// <param name="serializer">The value serializer, or null to use <see cref="Serializers.Default"/>.</param>
    /// <param name="timestamp">Extracts the event time from a value. If null, the record's timestamp is used.</param>
    public TopicStream<T> Stream<T>(string topic, IAsyncSerializer<T>? serializer = null, Func<T, DateTimeOffset>? timestamp = null) =>
        new(this, CheckedTopic(topic), new ValueCodec<T>(serializer, topic)) { Timestamp = timestamp };

    /// <summary>Returns the structure of the steps as JSON: their inputs, operators, and the shapes of their state and results. Store it
    /// with a release, so that <c>TopologyAssert.CanUpgrade</c> can test later versions against it.</summary>
    public string Describe()
    {
        var steps = JsonNode.Parse(MetadataTopic.ToJson(Declare()));
        return JsonSerializer.Serialize(steps, Indented).ReplaceLineEndings("\n");
    }

    /// <summary>
    /// Creates any missing topics and starts an instance using the actor system's client. The instance stops with the system.
    /// </summary>
    /// <exception cref="TopologyException">An input does not exist, the topics are incompatible, or a step has changed in a way that its
    /// stored state does not allow. The message explains how to fix the problem.</exception>
    /// <exception cref="IOException">No broker is reachable, or the state directory can't be created.</exception>
    /// <exception cref="KafkaException">The broker rejected a request, for example because the user is not authorized.</exception>
    /// <exception cref="ClientConfigException">The client's settings are incompatible with transactions.</exception>
    public Task<RunningTopology> StartAsync(ActorSystem system, StreamsOptions options, CancellationToken cancellation = default) =>
        RunningTopology.StartAsync(this, system, options, cancellation);

    /// <summary>Adds a step that writes to a topic of the step's name, or to an internal topic if it repartitions.</summary>
    /// <param name="operation">The operator and all settings that affect its results. The text is stored, so it must never change.</param>
    internal Step Add(
        string name, string operation, StepInput[] inputs, IValueCodec results, Action<KeyChanges, long>? onTimer = null,
        bool repartitions = false)
    {
        var group = ApplicationNames.Group(ApplicationId, CheckedTopic(name));
        var output = repartitions ? CheckedTopic(ApplicationNames.Repartition(ApplicationId, name)) : name;
        if (_steps.Exists(step => step.Name == name))
            throw new ArgumentException($"The topology already has a step named '{name}'.", nameof(name));
        if (_steps.SelectMany(step => step.Inputs).Concat(inputs).Any(input => input.Topic == output))
            throw new ArgumentException(
                $"The topology reads topic '{output}', so writing results to it could create a loop.", nameof(name));
        if (Array.Exists(inputs, input => input.Topic == LateTopic || input.Topic == DeadLetterTopic))
            throw new ArgumentException(
                "A failing step would consume its own dead letters. Read them in a separate topology.", nameof(inputs));
        if (Array.Exists(inputs, input => input.Topology != this) || inputs.DistinctBy(input => input.Topic).Count() < inputs.Length)
            throw new ArgumentException("A join requires two different topics from the same topology.", nameof(inputs));
        var changelog = CheckedTopic(ApplicationNames.Changelog(ApplicationId, name));
        _steps.Add(new(this, name, group, changelog, output, inputs, onTimer, repartitions) { Operator = operation, Results = results });
        return _steps[^1];
    }

    /// <summary>Returns the command that rebuilds these steps, in quotes.</summary>
    internal string ResetCommand(IEnumerable<Step> steps) =>
        ApplicationNames.ResetCommand(ApplicationId, ResetPlanner.Roots(Declare(), [.. steps.Select(step => step.Name)]));

    /// <summary>Returns the remedy for an input whose keys are not where steps with state expect them.</summary>
    internal string RepartitionAdvice(string topic)
    {
        var readers = _steps.Where(step => !step.Repartitions && Array.Exists(step.Inputs, input => input.Topic == topic));
        return $"Insert .Repartition(\"{topic}-by-key\") after the input, and run {ResetCommand(readers)}. Records for a key that spans "
            + "several partitions can then arrive in any order, so a handler that depends on their order must compare timestamps.";
    }

    /// <exception cref="TopologyException">The topology has no step, or its dead letters would reach one of its steps.</exception>
    internal void Validate(StreamsOptions options)
    {
        if (_steps.Count == 0) throw new TopologyException("The topology has no steps.");
        var topic = options.FailurePolicy.DeadLetterTopic;
        if (_steps.Find(step => step.Output == topic || Array.Exists(step.Inputs, input => input.Topic == topic)) is { } user)
            throw new TopologyException($"Topic '{topic}' can't be the dead-letter topic, because step '{user.Name}' reads or writes it.");
    }

    private Dictionary<string, StepRecord> Declare() => _steps.ToDictionary(step => step.Name, step => step.Declare());

    private static string CheckedTopic(string name) =>
        TopicNames.Problem(name) is { } problem ? throw new ArgumentException($"'{name}': {problem}", nameof(name)) : name;
}

/// <summary>The topology can't run until the application or its topics are changed. The message explains how to fix the problem.</summary>
public sealed class TopologyException(string message, Exception? cause = null) : Exception(message, cause);
