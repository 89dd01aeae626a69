using System.Reflection;
using ActorBroker.Client.Connections;

namespace ActorBroker.Client;

/// <summary>Loads the store-and-forward package, which is separate because it needs the broker's journal. The client finds it by name, as
/// Akka.NET finds a plugin, because the records of the last run must be forwarded even if the program stores no new ones.</summary>
internal static class StorePackage
{
    private const string Name = "ActorBroker.Client.StoreAndForward";

    /// <exception cref="ClientConfigException">The program lacks the package, or a value is not allowed.</exception>
    /// <exception cref="IOException">The folder <c>store.dir</c> can't be used.</exception>
    public static IAsyncDisposable Open(KafkaClient client)
    {
        const BindingFlags Constructor = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.DoNotWrapExceptions;
        var store = Type.GetType($"ActorBroker.Client.LocalStore, {Name}")
            ?? throw new ClientConfigException($"store.dir requires the {Name} package. Add it to the application.");
        return (IAsyncDisposable)Activator.CreateInstance(store, Constructor, binder: null, [client], culture: null)!;
    }
}
