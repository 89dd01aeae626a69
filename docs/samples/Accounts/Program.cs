using System.Globalization;
using Accounts;
using ActorBroker.Persistence;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

// One node of the program. README.md says how to run two.
if (args is not [var brokers, var port, .. var seedPorts])
{
    Console.Error.WriteLine("Usage: Accounts BROKERS PORT [SEED-PORT ...]");
    return 2;
}

var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace).SetMinimumLevel(LogLevel.Warning);
builder.Services.AddAkka("bank", akka => akka
    .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
    .WithCustomSerializer("accounts", [typeof(IAccountMessage)], system => new JsonMessages(system))
    .WithRemoting("127.0.0.1", int.Parse(port, CultureInfo.InvariantCulture))
    .WithClustering(new() { SeedNodes = [.. seedPorts.DefaultIfEmpty(port).Select(seed => $"akka.tcp://bank@127.0.0.1:{seed}")] })
    // Of two nodes, neither is a majority. So none is downed until it starts again at its address.
    .AddHocon("akka.cluster { downing-provider-class = \"\", retry-unsuccessful-join-after = 1s }", HoconAddMode.Prepend)
    .WithActorBrokerPersistence(
        brokers, name: "bank", journal: journal => journal.AddWriteEventAdapter<DepositTagger>("tags", [typeof(Deposited)]))
    .WithShardRegion<Account>(
        "accounts", name => Props.Create(() => new Account(name)),
        HashCodeMessageExtractor.Create(10, message => (message as Deposit)?.Account ?? (message as GetBalance)?.Account),
        new ShardOptions { StateStoreMode = StateStoreMode.DData }));
using var host = builder.Build();
await host.StartAsync();
var system = host.Services.GetRequiredService<ActorSystem>();
var accounts = await ActorRegistry.For(system).GetAsync<Account>();

// The projection. It has no storage of its own, so it starts at the first event. A real one stores the envelope's offset with its result.
var total = 0L;
_ = system.ReadJournalFor<ActorBrokerReadJournal>(ActorBrokerReadJournal.Identifier)
    .EventsByTag(DepositTagger.Tag, Offset.NoOffset())
    .RunForeach(envelope => Interlocked.Add(ref total, ((Deposited)envelope.Event).Cents), system.Materializer())
    .ContinueWith(ended => Console.Error.WriteLine($"The projection has ended: {ended.Exception?.InnerException}"), TaskScheduler.Default);

while (await Console.In.ReadLineAsync() is { } line)
    Console.WriteLine(line.Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
    {
        ["deposit", var account, var text, var id] when long.TryParse(text, out var cents) =>
            await AskAsync(new Deposit(account, id, cents)),
        ["balance", var account] => await AskAsync(new GetBalance(account)),
        ["total"] => Interlocked.Read(ref total).ToString(CultureInfo.InvariantCulture),
        _ => "Commands: deposit ACCOUNT CENTS ID, balance ACCOUNT, total",
    });
await host.StopAsync();
return 0;

// A message is lost if its node dies, so the command is repeated until the account answers.
async Task<string> AskAsync(IAccountMessage command)
{
    while (true)
        try
        {
            return (await accounts.Ask<Balance>(command, TimeSpan.FromSeconds(2))).Cents.ToString(CultureInfo.InvariantCulture);
        }
        catch (AskTimeoutException)
        {
            Console.Error.WriteLine($"No answer yet to {command}");
        }
}
