using System.Globalization;
using ActorBroker.Tests.StoredData.Writer;

// The arguments are a release's executable, the output folder, and "single" or "cluster". tests/Broker/StoredData expects this data.
var (executable, root, isCluster) = (args[0], args[1], args[2] == "cluster");
Directory.CreateDirectory(Path.Combine(root, "sinks"));
Directory.CreateDirectory(Path.Combine(root, "backup"));
File.WriteAllText(Path.Combine(root, "written"), DateTimeOffset.UtcNow.ToString("O", CultureInfo.InvariantCulture));

using var brokers = await Brokers.StartAsync(executable, root, isCluster ? 3 : 1);
await Topics.WriteAsync(brokers);
await Routes.WriteExchangesAsync(brokers);
#if SINCE_4
await Queues.WriteAsync(brokers);
#endif

// The controller's snapshot has everything above, and its later entries have the rest.
await Topics.ForceSnapshotAsync(brokers);
await Routes.WriteMoreExchangesAsync(brokers);
#if SINCE_4
await Queues.WriteBindingsAsync(brokers);
await Routes.WriteSinksAsync(brokers);
await Applications.WriteAsync(brokers, root);
#endif
#if SINCE_7
await brokers.RunAsync("policies", "set", "limits", "^jobs$", """{"max-length": 1000}""", "--apply-to", "queues");
#endif
#if SINCE_9
await Copies.WriteAsync(brokers, executable, root);
#endif

// A single broker shuts down cleanly, and a cluster is killed.
await Applications.WriteLocalStoreAsync(brokers, root, stopBrokers: () => brokers.StopAsync(kill: isCluster));
