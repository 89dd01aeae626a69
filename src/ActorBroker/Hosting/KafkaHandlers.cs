using ActorBroker.Appending.Handlers;
using ActorBroker.Configs.Handlers;
using ActorBroker.Controller;
using ActorBroker.Controller.Handlers;
using ActorBroker.Exchanges;
using ActorBroker.Groups;
using ActorBroker.Groups.Handlers;
using ActorBroker.Kafka;
using ActorBroker.Logs.Handlers;
using ActorBroker.Metadata.Handlers;
using ActorBroker.Protocol;
using ActorBroker.Reading.Handlers;
using ActorBroker.Replicas.Handlers;
using ActorBroker.Security;
using ActorBroker.Security.Acls;
using ActorBroker.Security.Handlers;
using ActorBroker.Security.Quotas;
using ActorBroker.Shares.Handlers;
using ActorBroker.Transactions.Handlers;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Creates the handlers of all Kafka APIs.</summary>
internal static class KafkaHandlers
{
    /// <summary>The handlers share these with the exchanges.</summary>
    public static CoordinatorGateways GatewaysOf(BrokerParts parts, IController controller)
    {
        var (options, environment, _, metadata, _, groups, _) = parts;
        return new(
            new(options.Id, metadata, parts.Transactions, environment.Pool), new(options.Id, metadata, groups, environment.Pool),
            new(controller, options.Id, environment.Pool), new(metadata, controller, new TopicIds(environment.NewId), options),
            Timeout: TimeSpan.FromTicks(Math.Min(TimeSpan.TicksPerMinute, options.Transactions.MaxTimeout.Ticks)));
    }

    public static ApiHandlers Of(BrokerParts parts, IController controller, CoordinatorGateways gateways)
    {
        var (options, environment, directories, metadata, replicas, _, _) = parts;
        var topicIds = new TopicIds(environment.NewId);
        var loggers = new BrokerLoggers(options.Id, LoggerLevels.Of(environment.Logging));
        var (transactions, groups, producerIds, internalTopics, _) = gateways;
        var shareOffsets = new ShareOffsets(parts.Shares, groups, metadata);
        var voters = new VoterRequests(metadata, controller, environment.Time);
        return new ApiHandlers(
            new ProduceHandler(replicas, parts.Appender, parts.Environment.ProduceFailure),
            [
                new ApiVersionsHandler(metadata),
                new UpdateFeaturesHandler(controller),
                new SaslHandshakeHandler(),
                new SaslAuthenticateHandler(),
                new ActForUserHandler(options),
                new DescribeUserScramCredentialsHandler(metadata),
                new AlterUserScramCredentialsHandler(controller, options.Settings),
                new MetadataHandler(metadata, controller, topicIds, options),
                new DescribeClusterHandler(metadata, options),
                new DescribeTopicPartitionsHandler(metadata),
                new FetchHandler(
                    replicas, options.Sockets.FetchMaxBytes,
                    new FetchSessions(options.Sockets.FetchSessions, environment.Time, () => (int)(uint)environment.NewId()),
                    environment.ClientTime, parts.Quotas.Leader, environment.Pool),
                new ReadKeyHandler(replicas),
                new ListOffsetsHandler(replicas),
                new OffsetForLeaderEpochHandler(replicas),
                new DeleteRecordsHandler(replicas),
                new InitProducerIdHandler(producerIds, transactions),
                new AddPartitionsToTxnHandler(transactions, metadata),
                new AddOffsetsToTxnHandler(transactions, metadata, internalTopics),
                new EndTxnHandler(transactions, producerIds),
                new TxnOffsetCommitHandler(groups),
                new WriteTxnMarkersHandler(parts.Markers),
                new DescribeProducersHandler(replicas),
                new DescribeTransactionsHandler(transactions),
                new ListTransactionsHandler(transactions, environment.Time),
                new CreateTopicsHandler(metadata, controller, topicIds, options),
                new DeleteTopicsHandler(metadata, controller),
                new CreatePartitionsHandler(metadata, controller),
                new ElectLeadersHandler(controller),
                new AlterPartitionReassignmentsHandler(controller),
                new ListPartitionReassignmentsHandler(metadata),
                new DecommissionBrokerHandler(metadata, controller),
                new DescribeQuorumHandler(metadata, controller, environment.Time),
                new AddRaftVoterHandler(voters),
                new RemoveRaftVoterHandler(voters),
                new UnregisterBrokerHandler(controller),
                new AlterReplicaLogDirsHandler(directories, metadata),
                new DescribeLogDirsHandler(directories, parts.Waiting, metadata),
                new DescribeAclsHandler(metadata),
                new CreateAclsHandler(controller),
                new DeleteAclsHandler(controller),
                new DescribeClientQuotasHandler(metadata),
                new AlterClientQuotasHandler(controller),
                new DescribeConfigsHandler(metadata, options, loggers),
                new AlterConfigsHandler(controller),
                new IncrementalAlterConfigsHandler(controller, loggers),
                .. GroupHandlers.All(groups, metadata, internalTopics, shareOffsets, () => ToGuid(environment.NewId())),
                .. ShareHandlers(parts, groups, shareOffsets, internalTopics),
            ])
        {
            Authorizer = Authorizer.From(options.Settings, metadata),
            Refusals = new RefusalLines(environment.ClientTime),
            Audit = environment.Logging.CreateLogger(AuditLog.Category),
            Quotas = new ClientQuotas(metadata, environment.ClientTime),
        };
    }

    private static IApiHandler[] ShareHandlers(
        BrokerParts parts, GroupGateway groups, ShareOffsets offsets, InternalTopicCreation internalTopics)
    {
        var (settings, environment) = (parts.Options.Settings, parts.Environment);
        var sessions = new ShareSessions(parts.Shares, parts.Metadata, settings.Int("group.share.max.share.sessions"));
        var acknowledgements = new ShareAcknowledgements(parts.Shares, parts.Metadata, settings, environment.Pool);
        return
        [
            new ShareGroupHeartbeatHandler(
                groups, internalTopics, parts.Metadata, settings, environment.Logging.CreateLogger<ShareGroupHeartbeatHandler>()),
            new ShareGroupDescribeHandler(groups),
            new ShareFetchHandler(
                sessions, acknowledgements, parts.Shares, parts.Metadata, parts.Options.Sockets.FetchMaxBytes, environment.ClientTime, environment.Pool),
            new ShareAcknowledgeHandler(sessions, acknowledgements),
            new DescribeShareGroupOffsetsHandler(offsets),
            new AlterShareGroupOffsetsHandler(offsets),
            new DeleteShareGroupOffsetsHandler(offsets),
        ];
    }

    private static Guid ToGuid(UInt128 id)
    {
        Span<byte> bytes = stackalloc byte[16];
        new TopicId(id).Write(bytes);
        return new Guid(bytes, bigEndian: true);
    }
}
