using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The clients.</summary>
internal sealed partial class ClusterRun
{
    private static readonly TimeSpan CreateTimeout = TimeSpan.FromSeconds(10);

    private const short CreateVersion = 5;

    /// <summary>With these configs a tombstone could go while a broker is down for a few seconds.</summary>
    private static readonly (string, string)[] Compacted =
        [("cleanup.policy", "compact"), ("max.compaction.lag.ms", "1500"), ("delete.retention.ms", "500")];

    private void StartClients()
    {
        _mirror?.StartSource();
        for (var i = 0; i < ClientHosts.Length; i++)
        {
            var number = i;
            World.StartProcess(ClientHosts[i], node => _ = RunAsync(new ClusterClient(node, Hosts), number));
        }
        World.StartProcess("operator", node =>
        {
            var client = new ClusterClient(node, Hosts);
            _operator = new(client, _recorder, _oracle) { ForcesElections = _features.UncleanElections == UncleanElections.ByOperator };
            _scanner = new(client, _recorder, _oracle);
            Watch(_operator.RunAsync());
            Watch(_scanner.RunAsync());
        });
    }

    /// <summary>Each process has a producer for each partition. The first also creates the topic, the second has the
    /// consumers.</summary>
    private async Task RunAsync(ClusterClient client, int number)
    {
        try
        {
            if (number == 0) await CreateTopicAsync(client, ProbeTopic, BrokerCount);
            if (number == 0) await CreateTopicAsync(client, Topic, Partitions, [.. MainTopicConfigs()]);
            for (var i = number; i < _features.Members; i += ClientHosts.Length) StartMember(client, i);
            var partitions = Enumerable.Range(0, Partitions).Select(i => new TopicPartition(Topic, i)).ToArray();
            foreach (var partition in partitions) StartProducer(client, number, partition);
            if (number == 1) _mirror?.StartTarget(client);
            if (number == 0 && _backup is not null) Watch(_backup.OperateAsync(client));
            if (_features.Registry) StartRegistrar(client, number);
            if (_features.Delays)
            {
                await CreateTopicAsync(client, DelayedTopic, 1, ("delivery.delay.ms", "2000"));
                StartProducer(client, number, new(DelayedTopic, 0));
            }
            if (_features.Sinks)
            {
                await CreateTopicAsync(client, ArchivedTopic, 1);
                StartProducer(client, number, new(ArchivedTopic, 0));
            }
            if (_features.WrongClock) await StartExpiringAsync(client, number);
            if (_features.Compaction) await StartTableAsync(client, number);
            if (_features.Exchanges) await StartExchangeAsync(client, number);
            if (_features.Amqp) await _amqp.StartAsync(client);
            if (_features.Conditions) await StartEventWritersAsync(client, number);
            if (number == 0 && _features.Administrator) StartAdministrator(client);
            if (number == 0 && _features.VoterChanges) Watch((_voterChanger = new VoterChanger(client, _recorder, BrokerCount)).RunAsync());
            if (_features.Transactions) await StartBankAsync(client, number);
            if (_features.Shares) await StartWorkersAsync(client, partitions);
            if (number == 0) return;
            foreach (var partition in partitions)
            {
                StartConsumer(client, Group, partition, rack: null);
                if (_features.Racks) StartConsumer(client, RackGroup, partition, SimulatedOptions.RackOf(2));
            }
            var committed = _consumers.Where(c => c.Group == Group).Select(c => (c.Partition, c.Consumer));
            Watch(new Committer(client, _recorder, Group, [.. committed]).RunAsync());
        }
        catch (Exception e)
        {
            _recorder.Violations.Add($"a client failed: {e}");
        }
    }

    private IEnumerable<(string Key, string Value)> MainTopicConfigs()
    {
        if (_features.UncleanElections != UncleanElections.None) yield return ("min.insync.replicas", "1");
        if (_features.UncleanElections == UncleanElections.ByConfig) yield return ("unclean.leader.election.enable", "true");
    }

    private void StartRegistrar(ClusterClient client, int number)
    {
        _registrars.Add(new(client, _recorder, _schemas, string.Create(CultureInfo.InvariantCulture, $"registrar{number}")));
        Watch(_registrars[^1].RunAsync());
    }

    private void StartConsumer(ClusterClient client, string group, TopicPartition partition, string? rack)
    {
        var consumer = new Consumer(client, _recorder, group, partition, rack: rack);
        _consumers.Add((group, partition, consumer));
        Watch(consumer.RunAsync());
    }

    private void StartProducer(ClusterClient client, int number, TopicPartition partition)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}{number}{partition.Partition}");
        var producer = new Producer(client, _recorder, name, partition, hasOrder: partition.Topic != DelayedTopic)
        {
            Table = partition.Topic == KeyValueTable.Topic ? _table : null,
        };
        _producers.Add(producer);
        Watch(producer.RunAsync());
    }

    /// <summary>No record of this topic expires during a run, except by a wrong clock. Its timestamps are those of the producers.</summary>
    private async Task StartExpiringAsync(ClusterClient client, int number)
    {
        var retentionMs = StorageFaultPlan.Retention.TotalMilliseconds.ToString(CultureInfo.InvariantCulture);
        await CreateTopicAsync(client, ExpiringTopic, 1, ("retention.ms", retentionMs), ("message.timestamp.type", "CreateTime"));
        StartProducer(client, number, new(ExpiringTopic, 0));
    }

    private async Task StartTableAsync(ClusterClient client, int number)
    {
        await CreateTopicAsync(client, KeyValueTable.Topic, 1, Compacted);
        StartProducer(client, number, new(KeyValueTable.Topic, 0));
    }

    private async Task StartEventWritersAsync(ClusterClient client, int number)
    {
        await CreateTopicAsync(
            client, EventWriter.Topic, 1, [.. Compacted, ("key.index.enable", "true"), ("compaction.strategy", "sequence")]);
        for (var i = 0; i < 2; i++)
        {
            _eventWriters.Add(new(client, _recorder, _events, string.Create(CultureInfo.InvariantCulture, $"writer{number}{i}")));
            Watch(_eventWriters[^1].RunAsync());
        }
    }

    /// <summary>Each process sends to its own partition of the exchange.</summary>
    private async Task StartExchangeAsync(ClusterClient client, int number)
    {
        foreach (var bound in BoundTopics) await CreateTopicAsync(client, bound, 1);
        var inbox = NewTopic(ExchangeTopic, ClientHosts.Length, ("retention.consumed", "false")); // The checker reads the whole log.
        var exchange = new CreateExchangeRequest(inbox, ExchangeType.Fanout, null, [.. BoundTopics.Select(bound => new Binding(bound))]);
        await UntilCreatedAsync(client, async link => (await link.AskAsync(exchange, 0, CreateTimeout)).ErrorCode);
        await CreateSinkAsync(client, ExchangeTopic);
        if (_features.Amqp) await _amqp.BindAsync(client, ExchangeTopic);
        StartProducer(client, number, new(ExchangeTopic, number));
    }

    /// <summary>The tellers use both versions of transactions. The second process also has the auditor.</summary>
    private async Task StartBankAsync(ClusterClient client, int number)
    {
        if (number == 0) await CreateTopicAsync(client, Teller.Topic, Teller.Accounts, _features.Compaction ? Compacted : []);
        var name = string.Create(CultureInfo.InvariantCulture, $"{Teller.Prefix}{number}");
        var teller = new Teller(client, _recorder, name, hasEpochs: number == 1);
        _bank.Add(teller);
        Watch(teller.RunAsync());
        if (number == 0) return;
        _auditor = new Auditor(client, _recorder, _bank);
        Watch(_auditor.RunAsync());
    }

    /// <summary>Two workers in each process for each partition.</summary>
    private async Task StartWorkersAsync(ClusterClient client, TopicPartition[] partitions)
    {
        await CreateTopicAsync(client, SimulatedOptions.DeadLetterTopic, 1, ("errors.deadletterqueue.group.enable", "true"));
        foreach (var partition in partitions) StartWorkers(client, partition);
    }

    private void StartWorkers(ClusterClient client, TopicPartition partition)
    {
        for (var i = 0; i < 2; i++)
        {
            var worker = new ShareWorker(client, _recorder, _leaders, ShareGroup, partition);
            _workers.Add(worker);
            Watch(worker.RunAsync());
        }
    }

    private void StartAdministrator(ClusterClient client)
    {
        List<string> others = ["__consumer_offsets"];
        if (_features.Compaction) others.Add(KeyValueTable.Topic);
        if (_features.Conditions) others.Add(EventWriter.Topic);
        if (_features.Transactions) others.Add(Teller.Topic);
        if (_features.Exchanges) others.AddRange([ExchangeTopic, BoundTopics[0]]);
        if (_features.Sinks) others.Add(ArchivedTopic);
        if (_features.Amqp) others.AddRange([AmqpClient.Work, AmqpClient.Copy]);
        if (_features.Registry) others.Add(Registrar.Topic);
        if (_features.Mirror) others.AddRange(MirroredTopics.Names);
        var view = new AdministratorView(ConsumedByAll, MadePartition, others)
        {
            IsBalanced = _features.Balancing,
            Directories = SimulatedBroker.FoldersOf(_features.Disks),
        };
        _administrator = new Administrator(client, _recorder, view, Topic, BrokerCount);
        Watch(_administrator.RunAsync());

        void MadePartition(TopicPartition partition)
        {
            StartProducer(client, 0, partition);
            if (_features.Shares) StartWorkers(client, partition);
        }
    }

    /// <summary>The offset below which all groups have read a partition; zero if there is no group.</summary>
    private Offset ConsumedByAll(TopicPartition partition)
    {
        var positions = _consumers.Where(c => c.Partition == partition).Select(c => c.Consumer.Position).ToList();
        if (_features.Members > 0) positions.Add(_recorder.Committed(MembersGroup, partition));
        return positions.Count == 0 ? Offset.Zero : positions.Aggregate(Offset.Min);
    }

    /// <summary>The second member is static (KIP-345).</summary>
    private void StartMember(ClusterClient client, int number)
    {
        var place = new GroupMember.Place(client, _recorder, MembersGroup, Topic, number == 1 ? "static" : null, Watch);
        var hasConsumerProtocol = _features.Group is GroupKind.Consumer || (_features.Group is GroupKind.Mixed && number % 2 == 0);
        GroupMember member = hasConsumerProtocol
            ? new ConsumerMember(place)
            : new ClassicMember(place, _features.Group is GroupKind.ClientsAssign ? "in turn" : "roundrobin");
        Watch(member.RunAsync());
    }

    private void Watch(Task task) => task.ContinueWith(
        failed => _recorder.Violations.Add($"a client failed: {failed.Exception!.GetBaseException()}"), CancellationToken.None,
        TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private async Task CreateTopicAsync(ClusterClient client, string name, int partitions, params (string Key, string Value)[] configs)
    {
        var request = new CreateTopicsRequest([NewTopic(name, partitions, configs)], 5000);
        await UntilCreatedAsync(client, async link => (await link.AskAsync(request, CreateVersion, CreateTimeout)).Topics[0].ErrorCode);
        await CreateSinkAsync(client, name);
    }

    private Task CreateSinkAsync(ClusterClient client, string topic) => _features.Sinks && TopicsWithSinks.Contains(topic)
        ? UntilCreatedAsync(client, async link => (await link.AskAsync(SinkDisk.SinkOf(topic), 0, CreateTimeout)).ErrorCode)
        : Task.CompletedTask;

    private CreateTopicsRequest.Topic NewTopic(string name, int partitions, params (string Key, string Value)[] configs) =>
        _features.NewTopic(name, partitions, BrokerCount, Seed, configs);

    /// <summary>Repeats a request until its topic, exchange or sink exists.</summary>
    private static async Task UntilCreatedAsync(ClusterClient client, Func<Link, Task<ErrorCode>> create)
    {
        while (true)
        {
            try
            {
                using var link = await client.ConnectAnyAsync();
                if (await create(link) is ErrorCode.None or ErrorCode.TopicAlreadyExists) return;
            }
            catch (IOException)
            {
                // The cluster has not started yet.
            }
            await client.PauseAsync(0.5);
        }
    }
}
