using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>A sink in the metadata.</summary>
/// <param name="Id">A random id. It stays the same when the options change, and a sink that is created again has another id.</param>
/// <param name="Name">The name, which is unique in the cluster.</param>
/// <param name="Topic">The topic whose records the sink sends. It never changes.</param>
/// <param name="Revision">The number of times that the options have changed.</param>
/// <param name="Options">The options that the client has set, which the controller has validated.</param>
internal sealed record SinkImage(TopicId Id, string Name, TopicId Topic, int Revision, ImmutableSortedDictionary<string, string> Options);
