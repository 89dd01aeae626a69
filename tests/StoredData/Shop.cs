using ActorBroker.Streams;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Tests.StoredData;

/// <summary>The application whose state the archives contain. It is compiled against each release, so that today's build runs the same
/// steps and entities on the old state.</summary>
internal sealed class Shop
{
    /// <summary>The event time of all records, so that they share one window.</summary>
    public static readonly DateTimeOffset EventTime = new(2027, 1, 1, 9, 0, 0, TimeSpan.Zero);

    public Shop()
    {
        var views = Topology.Stream<string>("views");
        Counts = views.Count("view-counts");
        Hourly = views.Tumbling(TimeSpan.FromHours(1), TimeSpan.FromMinutes(1)).Count("hourly-views");
        Pages = views.Repartition("by-page", page => page)
            .Aggregate("page-totals", () => new PageTotal(0), (total, _) => new PageTotal(total.Views + 1));
        Cities = views.JoinTable("located-views", Topology.Stream<string>("cities"), (page, city) => $"{page} from {city}");
    }

    public Topology Topology { get; } = new("shop");

    public StatefulStream<long, long> Counts { get; }

    public StatefulStream<Windowed<long>, IReadOnlyList<Windowed<long>>> Hourly { get; }

    public StatefulStream<PageTotal, PageTotal> Pages { get; }

    public StatefulStream<string, string?> Cities { get; }

    /// <summary>Starts an actor system whose client and persistence plugins use these brokers.</summary>
    public static ActorSystem StartSystem(string brokers) => ActorSystem.Create("shop", $$"""
        actorbroker.client.bootstrap.servers = "{{brokers}}"
        akka.loglevel = WARNING
        akka.extensions = ["ActorBroker.Persistence.ActorBrokerPersistence, ActorBroker.Persistence"]
        akka.persistence.journal.plugin = akka.persistence.journal.actorbroker
        akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.actorbroker
        """);

    internal sealed record PageTotal(int Views);

    /// <summary>Persists each item, and responds with all of them. After the third, it replaces its events with a snapshot.</summary>
    internal sealed class Cart : ReceivePersistentActor
    {
        private string _items = "";

        public Cart()
        {
            var waiting = ActorRefs.Nobody as IActorRef;
            Recover<SnapshotOffer>(offer => _items = (string)offer.Snapshot);
            Recover<string>(item => _items += item);
            Command<string>(item => Persist(item, _ =>
            {
                _items += item;
                waiting = Sender;
                if (LastSequenceNr == 3) SaveSnapshot(_items);
                else Sender.Tell(_items);
            }));
            Command<SaveSnapshotSuccess>(saved => DeleteMessages(saved.Metadata.SequenceNr));
            Command<DeleteMessagesSuccess>(_ => waiting.Tell(_items));
        }

        public override string PersistenceId => "cart-1";
    }
}
