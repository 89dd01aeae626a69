using System.Reflection;
using Akka.Util.Internal;

namespace ActorBroker.Tests.Simulation.Simulator.ActorSystems;

/// <summary>Resets Akka.NET's static counters. They are part of actors' names, and the order of sets depends on names, so each
/// run must start with the same numbers.</summary>
internal static class AkkaCounters
{
    private static readonly (AtomicCounter Counter, int First)[] All =
    [
        .. from path in Directory.GetFiles(AppContext.BaseDirectory, "Akka*.dll")
           from type in Assembly.Load(Path.GetFileNameWithoutExtension(path)).GetTypes()
           where !type.ContainsGenericParameters
           from field in type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
           where field.FieldType == typeof(AtomicCounter)
           let counter = (AtomicCounter)field.GetValue(null)!
           select (counter, counter.Current),
    ];

    public static void Restart()
    {
        foreach (var (counter, first) in All) counter.GetAndSet(first);
    }
}
