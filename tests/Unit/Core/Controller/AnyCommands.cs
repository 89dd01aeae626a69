using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using FsCheck.Fluent;
using Gens = FsCheck.Fluent.Gen;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>All commands in any order.</summary>
internal static class AnyCommands
{
    public static FsCheck.Gen<ControllerCommand[]> All
    {
        get
        {
            var name = Gens.Elements("a", "b", "c.d", "c_d", "bad name", TopicImage.ConsumerOffsets);
            var id = 1000;
            var create = from n in name
                         from partitions in Gens.Choose(-1, 5)
                         from replicas in Gens.Choose(-1, 4)
                         from validate in Gens.Elements(false, false, true)
                         select (ControllerCommand)new ControllerCommand.CreateTopics(
                             [NewTopic.Named(n, new TopicId((UInt128)Interlocked.Increment(ref id)), partitions, replicas,
                                 new KeyValuePair<string, string?>("retention.ms", "7"))], validate);
            var delete = from n in name select (ControllerCommand)new ControllerCommand.DeleteTopics([new TopicRef(n, TopicId.None)]);
            var grow =
                from n in name
                from count in Gens.Choose(0, 8)
                select (ControllerCommand)new ControllerCommand.CreatePartitions(
                    [new MorePartitions(n, count, default)]);
            var configure = from n in name
                            from operation in Gens.Elements(Enum.GetValues<ConfigOperation>())
                            from key in Gens.Elements("cleanup.policy", "retention.ms", "nonsense")
                            from value in Gens.Elements("compact", "5", "delete")
                            from replace in Gens.Elements(false, true)
                            select (ControllerCommand)new ControllerCommand.ChangeConfigs(
                                [new ConfigChange(ConfigResource.Topic(n), [new ConfigEdit(key, operation, value)], replace)]);
            var configureGroup =
                from owner in Gens.Elements("g", "h", "")
                from operation in Gens.Elements(Enum.GetValues<ConfigOperation>())
                from key in Gens.Elements("consumer.session.timeout.ms", "consumer.heartbeat.interval.ms", "group.assignment")
                from value in Gens.Elements("1000", "15000", "50000", "client")
                from replace in Gens.Elements(false, true)
                select (ControllerCommand)new ControllerCommand.ChangeConfigs(
                    [new ConfigChange(ConfigResource.Group(owner), [new ConfigEdit(key, operation, value)], replace)]);
            var register = from b in Gens.Choose(0, 4)
                           select (ControllerCommand)new ControllerCommand.RegisterBroker(
                               new BrokerId(b), Clusters.Endpoints, null,
                               "other")
                           { Versions = MetadataVersions.Supported };
            var acl = from resource in Gens.Elements("a", "b", "")
                      from pattern in Gens.Elements(Enum.GetValues<AclPatternType>())
                      select new Acl(AclResourceType.Topic, resource, pattern, "User:u", "*", AclOperation.Read, AclPermission.Allow);
            var acls = Gens.OneOf(
                acl.ArrayOf(2).Select(a => (ControllerCommand)new ControllerCommand.CreateAcls([.. a])),
                acl.Select(a => (ControllerCommand)new ControllerCommand.DeleteAcls(
                    [AclFilter.All with { ResourceNameFilter = a.ResourceName, PatternTypeFilter = a.PatternType }])));
            var credentials =
                from user in Gens.Elements("u", "v", "")
                from mechanism in Gens.Elements(Enum.GetValues<ScramMechanism>())
                from iterations in Gens.Elements(0, 1, 4096)
                let credential = new ScramCredential(mechanism, iterations, [1], [2, 3], [4])
                select (ControllerCommand)new ControllerCommand.AlterCredentials(
                    [new(user, mechanism, iterations == 0 ? null : credential)], credential with { Iterations = 4096 });
            var ids =
                from b in Gens.Choose(0, 2) select (ControllerCommand)new ControllerCommand.AllocateProducerIds(new BrokerId(b), 10);
            return Gens.OneOf(
                create, create, delete, grow, configure, configureGroup, acls, acls, credentials, register, ids, Broker, Broker, Isr, Isr,
                Elect, Move, Move, Storage, Storage, AnyRoutes.One, AnyRoutes.One).ArrayOf();
        }
    }

    private static FsCheck.Gen<BrokerId> Id => Gens.Choose(0, 4).Select(id => new BrokerId(id));

    private static FsCheck.Gen<string> Topic => Gens.Elements("a", "b", "c.d");

    private static FsCheck.Gen<ControllerCommand> Broker => Gens.OneOf(
        from b in Id
        from epoch in Gens.Choose(1, 3)
        from change in Gens.Elements(Enum.GetValues<BrokerChange>())
        select (ControllerCommand)new ControllerCommand.ChangeBroker(b, epoch, change),
        from b in Id
        from epoch in Gens.Choose(-1, 3)
        from fenced in Gens.Elements(false, true)
        from isOnlyController in Gens.Elements(false, false, false, true)
        select (ControllerCommand)new ControllerCommand.RegisterBroker(
            b, isOnlyController ? [] : Clusters.Endpoints, "r", "c", PreviousEpoch: epoch, IsFenced: fenced)
        {
            Versions = MetadataVersions.Supported,
            Settings = isOnlyController ? [new("num.partitions", "2")] : [], // They are stored, but have no effect.
        },
        from level in Gens.Choose(0, 3)
        from validate in Gens.Elements(false, true)
        select (ControllerCommand)new ControllerCommand.RaiseMetadataVersion((MetadataVersion)level, validate),
        from b in Id
        from forget in Gens.Elements(false, false, true)
        select forget ? new ControllerCommand.UnregisterBroker(b) : (ControllerCommand)new ControllerCommand.DecommissionBroker(b));

    /// <summary><see cref="Now"/> adds the leader and the epochs.</summary>
    private static FsCheck.Gen<ControllerCommand> Isr =>
        from id in Gens.Choose(1, 9)
        from partition in Gens.Choose(0, 3)
        from isr in Id.ArrayOf(3)
        select (ControllerCommand)new ControllerCommand.AlterPartition(
            BrokerId.None, -1,
            [new(new TopicId((UInt128)id), partition, Epoch.Zero, 0, [.. isr.Distinct().Select(r => new InSyncReplica(r, -1))])]);

    private static FsCheck.Gen<ControllerCommand> Storage =>
        from b in Id
        from epoch in Gens.Choose(1, 3)
        from id in Gens.Choose(1, 9)
        from partition in Gens.Choose(0, 3)
        from isOffline in Gens.Elements(false, true)
        from kind in Gens.Elements(ReplicaFaultKind.None, ReplicaFaultKind.Corrupt, ReplicaFaultKind.Truncated, ReplicaFaultKind.Diverged)
        from end in Gens.Choose(0, 3)
        select (ControllerCommand)new ControllerCommand.ReportReplicas(
            b, epoch, [new ReplicaStorage(new TopicId((UInt128)id), partition, isOffline)],
            isOffline
                ? []
                : [new LostRange(new TopicId((UInt128)id), partition, new Epoch(1), new Offset(3), new Offset(7), new Offset(5))])
        {
            Faults = kind == ReplicaFaultKind.None ? [] : [new(new TopicId((UInt128)id), partition, kind, [new(b, kind, new(1), new(4))])],
            Positions = [new(new TopicId((UInt128)id), partition, Epoch.Zero, new(b, new(end), Offset.Zero, [default]))],
        };

    private static FsCheck.Gen<ControllerCommand> Elect =>
        from type in Gens.Elements(Enum.GetValues<ElectionType>())
        from topic in Topic
        from all in Gens.Elements(false, true)
        select (ControllerCommand)new ControllerCommand.ElectLeaders(type, all ? default : [new TopicPartition(topic, 0)]);

    private static FsCheck.Gen<ControllerCommand> Move =>
        from topic in Topic
        from partition in Gens.Choose(0, 2)
        from replicas in Id.ArrayOf(2)
        from off in Gens.Elements(false, false, true)
        select (ControllerCommand)new ControllerCommand.AlterReassignments(
            [new Reassignment(new TopicPartition(topic, partition), off ? default : [.. replicas.Distinct()])]);

    /// <summary>The command from the current leader, with the current epochs.</summary>
    public static ControllerCommand Now(ControllerCommand command, MetadataImage image)
    {
        if (command is ControllerCommand.DeleteQueue delete && image.Queue(delete.Name) is { } queue) return delete with { Id = queue.Id };
        if (command is ControllerCommand.ReportReplicas { Replicas: [var replica] } report && image.Topics.Count > 0)
        {
            var named = image.Topics.Values.OrderBy(t => t.Name, StringComparer.Ordinal)
                .ElementAt((int)(ulong)replica.Topic.Value % image.Topics.Count);
            var leaderEpoch = named.Partitions.ElementAtOrDefault(replica.Partition)?.LeaderEpoch ?? Epoch.Zero;
            return report with
            {
                Replicas = [replica with { Topic = named.Id }],
                Faults = [.. report.Faults.Select(faults => faults with { Topic = named.Id })],
                Positions = [.. report.Positions.Select(position => position with { Topic = named.Id, LeaderEpoch = leaderEpoch })],
            };
        }
        if (command is not ControllerCommand.AlterPartition { Partitions: [var change] } alter) return command;
        if (image.Topics.Count == 0) return command;
        var topic = image.Topics.Values.OrderBy(t => t.Name, StringComparer.Ordinal)
            .ElementAt((int)(ulong)change.Topic.Value % image.Topics.Count);
        var now = topic.Partitions[change.Partition % topic.Partitions.Length];
        var isr = change.Isr.RemoveAll(r => r.Broker == now.Leader).Add(new(now.Leader, -1));
        return alter with
        {
            Broker = now.Leader,
            BrokerEpoch = image.Brokers.GetValueOrDefault(now.Leader)?.Epoch ?? -1,
            Partitions = [new(topic.Id, now.Index, now.LeaderEpoch, now.PartitionEpoch, isr)],
        };
    }
}
