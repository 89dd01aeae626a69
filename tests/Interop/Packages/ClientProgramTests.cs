using System.Text.Json;

namespace ActorBroker.Tests.Interop.Packages;

/// <summary>A program that uses only the client packages.</summary>
public sealed class ClientProgramTests(Xunit.Abstractions.ITestOutputHelper output) : IDisposable
{
    /// <summary>There are 31. Akka and Akka.Hosting bring most of them.</summary>
    private const int MaxAssemblies = 33;

    private const string Hosting = "Microsoft.Extensions.Hosting";

    private const string Program = """
        using ActorBroker.Client;
        using ActorBroker.Persistence;
        using Akka.Actor;
        using Akka.Delivery;
        using Akka.Hosting;
        using Akka.Persistence;
        using Microsoft.Extensions.Hosting;

        await using var client = await ActorBrokerClient.ConnectAsync(args[0], new() { ["compression.type"] = "gzip" });
        await client.Admin.CreateTopicAsync("orders");
        await client.CreateProducer<Order>().SendAsync(new("orders", "17", new Order(17)));
        await using (var queue = client.CreateConsumer<Order>("queue"))
        {
            queue.Subscribe("orders");
            await foreach (var record in queue.ReadAsync())
            {
                Console.WriteLine($"queue {record.Value!.Id}");
                break;
            }
        }

        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("program", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            // Otherwise the event that announces the shutdown is printed to the console if the logger stops before handling it.
            .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
            .WithActorBroker(args[0])
            .WithActorBrokerPersistence()
            .WithTopicWorkers<Order>("orders", "workers", _ => Props.Create<Worker>()));
        using var host = builder.Build();
        await host.StartAsync();
        Console.WriteLine($"worker {await Worker.Got.Task.WaitAsync(TimeSpan.FromMinutes(1))}");
        await host.StopAsync();

        try
        {
            await ActorBrokerClient.ConnectAsync(args[0], new() { ["store.dir"] = "records" });
        }
        catch (ClientConfigException e)
        {
            Console.WriteLine(e.Message);
        }

        record Order(int Id);

        class Worker : ReceivePersistentActor
        {
            public static readonly TaskCompletionSource<int> Got = new();

            public override string PersistenceId => "worker";

            public Worker() => Command<ConsumerController.Delivery<Order>>(delivery => Persist(delivery.Message, order =>
            {
                delivery.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
                Got.TrySetResult(order.Id);
            }));
        }
        """;

    private readonly Feed _feed = new();

    public void Dispose() => _feed.Dispose();

    [Fact]
    public async Task A_client_program_runs_without_the_assemblies_of_a_broker()
    {
        _feed.Write("nuget.config", ReadmeTests.Sources());
        _feed.Write("Program.cs", Program);
        _feed.Write("program.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <InvariantGlobalization>true</InvariantGlobalization>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <EnableDefaultItems>false</EnableDefaultItems>
              </PropertyGroup>
              <ItemGroup>
                <Compile Include="Program.cs" />
                <PackageReference Include="ActorBroker.Client" Version="{Feed.Version}" />
                <PackageReference Include="ActorBroker.Persistence" Version="{Feed.Version}" />
                <PackageReference Include="{Hosting}" Version="{ReadmeTests.Versions()[Hosting]}" />
              </ItemGroup>
            </Project>
            """);
        await _feed.RunAsync("dotnet", "build program.csproj -o bin -v:minimal");

        var assemblies = AssembliesOf("ActorBroker.Client");
        output.WriteLine($"{assemblies.Count} assemblies: {string.Join(", ", assemblies)}");
        Assert.Equal(
            ["ActorBroker.Client", "ActorBroker.Protocol"], assemblies.Where(name => name.StartsWith("Actor", StringComparison.Ordinal)));
        Assert.Empty(assemblies.Intersect(["Akka.Remote", "Akka.Cluster", "Akka.Persistence"]));
        Assert.InRange(assemblies.Count, 0, MaxAssemblies);

        await _feed.RunAsync(
            "dotnet", $"tool install ActorBroker.Server --version {Feed.Version} --tool-path tool --add-source \"{Feed.Source}\"");
        using var broker = _feed.Start(
            _feed.PathOf("tool/actorbroker"), "serve --data data --no-http --listen 127.0.0.1:0 --log-level Error");
        try
        {
            var errors = broker.StandardError.ReadToEndAsync();
            var ready = await broker.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException(await errors);
            Assert.Equal(
                "queue 17\nworker 17\nstore.dir requires the ActorBroker.Client.StoreAndForward package. Add it to the "
                + "application.\n",
                await _feed.RunAsync(_feed.PathOf("bin/program"), ready[ready.IndexOf("kafka://", StringComparison.Ordinal)..]));
        }
        finally
        {
            broker.Kill(entireProcessTree: true);
            await broker.WaitForExitAsync();
        }
    }

    /// <summary>The sorted names of the assemblies that a package brings into the program, with those of its dependencies.</summary>
    private SortedSet<string> AssembliesOf(string package)
    {
        using var json = JsonDocument.Parse(File.ReadAllText(_feed.PathOf("bin/program.deps.json")));
        var libraries = json.RootElement.GetProperty("targets").EnumerateObject().Last().Value.EnumerateObject()
            .ToDictionary(library => library.Name.Split('/')[0], library => library.Value);
        var assemblies = new SortedSet<string>(StringComparer.Ordinal);
        var seen = new HashSet<string>();
        Add(package);
        return assemblies;

        void Add(string name)
        {
            if (!seen.Add(name) || !libraries.TryGetValue(name, out var library)) return;
            if (library.TryGetProperty("runtime", out var files))
                assemblies.UnionWith(files.EnumerateObject().Select(file => Path.GetFileNameWithoutExtension(file.Name)));
            if (!library.TryGetProperty("dependencies", out var dependencies)) return;
            foreach (var dependency in dependencies.EnumerateObject()) Add(dependency.Name);
        }
    }
}
