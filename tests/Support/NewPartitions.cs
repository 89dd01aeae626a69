using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Support;

internal static class NewPartitions
{
    extension(PartitionImage)
    {
        /// <summary>Creates a partition whose replicas are all in sync. The first replica leads.</summary>
        public static PartitionImage New(int index, ImmutableArray<BrokerId> replicas) =>
            new(index, replicas, replicas, replicas[0], Epoch.Zero, 0);
    }
}
