using System.Collections.Frozen;
using System.Collections.Immutable;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Kinds;

#pragma warning disable CS8524 // The switches have no default arm, so that a new operation does not compile without its entry.

/// <summary>One row of the table in <see cref="TopicKinds"/>: what a kind of topic allows.</summary>
internal sealed class KindRules
{
    /// <summary>What such a topic is, as in "Topic 'x' is an event journal".</summary>
    public required string Description { get; init; }

    /// <summary>The word before the owner's name, such as "queue".</summary>
    public required string OwnerNoun { get; init; }

    /// <summary>True if a client may declare the kind. Only the controller assigns the other kinds.</summary>
    public required bool IsDeclaredByClients { get; init; }

    public required OperationRule Produce { get; init; }

    public required OperationRule RouteTo { get; init; }

    public required OperationRule RedriveTo { get; init; }

    public required OperationRule CopyTo { get; init; }

    /// <summary>What <c>topics copy</c> may do with the topic as its source.</summary>
    public required CopyRule CopyFrom { get; init; }

    public required OperationRule AddSink { get; init; }

    public required OperationRule AddPartitions { get; init; }

    public required OperationRule DeleteRecords { get; init; }

    public required OperationRule DeleteTopic { get; init; }

    public required OperationRule RemoveKind { get; init; }

    /// <summary>What the removal of the kind destroys, as in "which deletes the queue". It is null if only the protection ends.</summary>
    public string? RemovalLoss { get; init; }

    /// <summary>The configs that the topic itself always has, so that no broker-wide default can replace them.</summary>
    public required ImmutableSortedDictionary<string, string> FixedConfigs { get; init; }

    /// <summary>The configs that the owner chooses when it creates the topic, and that can't change afterwards.</summary>
    public required FrozenSet<string> InitialConfigs { get; init; }

    /// <summary>The values to which <see cref="InitialConfigs"/> may still change, because they can't harm the owner.</summary>
    public ImmutableSortedDictionary<string, string> SafeValues { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The configs that may change at any time. A config that is in none of the three lists can't be set, so a new config is
    /// locked for managed topics until the table allows it.</summary>
    public required FrozenSet<string> AdjustableConfigs { get; init; }

    /// <summary>The advice for a rejected change of a config.</summary>
    public required string ConfigAdvice { get; init; }

    public OperationRule this[TopicOperation operation] => operation switch
    {
        TopicOperation.Produce => Produce,
        TopicOperation.RouteTo => RouteTo,
        TopicOperation.RedriveTo => RedriveTo,
        TopicOperation.CopyTo => CopyTo,
        TopicOperation.AddSink => AddSink,
        TopicOperation.AddPartitions => AddPartitions,
        TopicOperation.DeleteRecords => DeleteRecords,
        TopicOperation.DeleteTopic => DeleteTopic,
        TopicOperation.RemoveKind => RemoveKind,
    };

    /// <param name="asOwner">True if the request is marked as the owner's.</param>
    public bool Allows(TopicOperation operation, bool asOwner = false) =>
        this[operation].Allowed is var allowed && (allowed == Allowed.Anyone || (allowed == Allowed.Owner && asOwner));

    /// <summary>True if a config of an existing topic may get this value. Null deletes the config. Setting a fixed config to its
    /// required value is allowed.</summary>
    public bool AllowsChange(string key, string? value) =>
        AdjustableConfigs.Contains(key)
        || (SafeValues.TryGetValue(key, out var safe) && value == safe)
        || (!InitialConfigs.Contains(key) && value == FixedConfigs.GetValueOrDefault(key));

    /// <summary>True if a topic may have this config when it gets the kind.</summary>
    public bool AllowsInitially(string key, string value) => InitialConfigs.Contains(key) || AllowsChange(key, value);

    /// <summary>Builds the message of a rejection, which names the owner and the right way.</summary>
    public string Rejection(string topic, TopicRole role, string consequence, string advice)
    {
        var owner = role.Owner.Length == 0 ? "" : $" owned by {OwnerNoun} '{role.Owner}'";
        var release = !Allows(TopicOperation.RemoveKind) ? ""
            : RemovalLoss is null ? $" To override, first run: actorbroker topics remove-kind {topic}"
            : $" The only override is 'actorbroker topics remove-kind {topic} --force', which {RemovalLoss}.";
        return $"Topic '{topic}' is {Description}{owner}, so {consequence}. {advice}{release}";
    }

    public string Rejection(string topic, TopicRole role, TopicOperation operation)
    {
        var (allowed, advice) = this[operation];
        return Rejection(topic, role, $"{(allowed == Allowed.Owner ? "only its owner can" : "you can't")} {PhraseOf(operation)}", advice);
    }

    /// <summary>Returns the words that complete "you can't".</summary>
    public static string PhraseOf(TopicOperation operation) => operation switch
    {
        TopicOperation.Produce => "produce to it",
        TopicOperation.RouteTo => "route records to it",
        TopicOperation.RedriveTo => "redrive dead letters to it",
        TopicOperation.CopyTo => "copy records to it",
        TopicOperation.AddSink => "add a sink to it",
        TopicOperation.AddPartitions => "add partitions to it",
        TopicOperation.DeleteRecords => "delete its records",
        TopicOperation.DeleteTopic => "delete it",
        TopicOperation.RemoveKind => "remove its kind",
    };
}
