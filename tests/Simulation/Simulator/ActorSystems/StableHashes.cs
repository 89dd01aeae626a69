using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace ActorBroker.Tests.Simulation.Simulator.ActorSystems;

/// <summary>Sets a fixed seed for .NET's string hash codes. Otherwise sets would have another order in each process.</summary>
internal static class StableHashes
{
    public static void Use()
    {
        Set("System.Marvin", "<DefaultSeed>k__BackingField", 42UL);
        Set("System.HashCode", "s_seed", 42U);
    }

    private static void Set(string type, string name, object value)
    {
        var owner = typeof(string).Assembly.GetType(type)!;
        RuntimeHelpers.RunClassConstructor(owner.TypeHandle);
        var field = owner.GetField(name, BindingFlags.NonPublic | BindingFlags.Static)!;
        var set = new DynamicMethod("set", typeof(void), [field.FieldType], typeof(string).Module, skipVisibility: true);
        var il = set.GetILGenerator();
        il.Emit(OpCodes.Ldarg_0);
        il.Emit(OpCodes.Stsfld, field);
        il.Emit(OpCodes.Ret);
        set.Invoke(null, [value]);
    }
}
