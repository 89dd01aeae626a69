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

/// <summary>The steps of an application. Each step reads one topic or two, keeps state by key, and writes its results to a topic. All
/// instances that start the same topology share its partitions.</summary>
/// <remarks>A step commits its results, the changes of its state and its offsets in one transaction (KIP-447).</remarks>
public sealed class Topology
{
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly List<Step> _steps = [];

    /// <param name="applicationId">The prefix of the application's groups, transactional ids and internal topics, as Kafka's
    /// <c>application.id</c>.</param>
    /// <exception cref="ArgumentException">The id can't be a part of a topic's name.</exception>
    public Topology(string applicationId)
    {
        ApplicationId = CheckedTopic(applicationId);
        (LateTopic, DeadLetterTopic) = (CheckedTopic($"{applicationId}-late"), CheckedTopic($"{applicationId}-dead-letters"));
        CheckedTopic(ApplicationNames.Metadata(applicationId));
    }

    public string ApplicationId { get; }

    /// <summary>The topic for records whose window had closed. They have the <see cref="DeadLetterHeaders"/>.</summary>
    public string LateTopic { get; }

    /// <summary>The conventional topic for <see cref="FailurePolicy.DeadLetter"/>. It has the application's prefix, so the
    /// application's ACLs cover it.</summary>
    public string DeadLetterTopic { get; }

    /// <summary>The steps, each after those whose results it reads.</summary>
    internal IReadOnlyList<Step> Steps => _steps;

    /// <summary>Declares a topic that steps read. It must exist when the topology starts.</summary>
    /// <param name="serializer">The serializer of the values, or null for <see cref="Serializers.Default"/>.</param>
    /// <param name="timestamp">Returns the event time of a value. With null, the record's timestamp is the event time.</param>
    public TopicStream<T> Stream<T>(string topic, IAsyncSerializer<T>? serializer = null, Func<T, DateTimeOffset>? timestamp = null) =>
        new(this, CheckedTopic(topic), new ValueCodec<T>(serializer, topic)) { Timestamp = timestamp };

    /// <summary>Returns the structure of the steps as JSON: their inputs, operators, and the shapes of their state and results. Store it
    /// with a release, so that <c>TopologyAssert.CanUpgrade</c> can test later versions against it.</summary>
    public string Describe()
    {
        var steps = JsonNode.Parse(MetadataTopic.ToJson(Declare()));
        return JsonSerializer.Serialize(steps, Indented);
    }

    /// <summary>Creates the missing topics of the steps, and starts an instance with the client of the actor system. The instance stops
    /// with the system.</summary>
    /// <exception cref="TopologyException">An input does not exist, the topics do not fit together, or a step has changed
    /// in a way that its stored state does not allow. The message names the remedies.</exception>
    /// <exception cref="IOException">No broker answers, or the state directory can't be created.</exception>
    /// <exception cref="KafkaException">The broker refused a request, for example because the user lacks a right.</exception>
    /// <exception cref="ClientConfigException">The client's settings exclude transactions.</exception>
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

/// <summary>A topology can't run until a person changes the program or its topics. The message names the remedy.</summary>
public sealed class TopologyException(string message, Exception? cause = null) : Exception(message, cause);
