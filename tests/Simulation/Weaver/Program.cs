using Mono.Cecil;
using Mono.Cecil.Cil;

// This program changes all of Akka.NET's assemblies in the folder that its argument names. It replaces each call of a method in
// the table by a call of Simulation.Ambient. Assemblies that already refer to Simulation.Ambient were changed by an earlier
// build.
const string ambient = "ActorBroker.Tests.Simulation.Ambient";
Dictionary<string, string> table = new()
{
    ["System.DateTime System.DateTime::get_UtcNow()"] = "UtcNow()",
    ["System.DateTime System.DateTime::get_Now()"] = "Now()",
    ["System.DateTimeOffset System.DateTimeOffset::get_UtcNow()"] = "OffsetUtcNow()",
    ["System.DateTimeOffset System.DateTimeOffset::get_Now()"] = "OffsetUtcNow()",
    ["System.TimeSpan System.Diagnostics.Stopwatch::get_Elapsed()"] = "Elapsed(System.Diagnostics.Stopwatch)",
    ["System.Int64 System.Diagnostics.Stopwatch::get_ElapsedTicks()"] = "ElapsedTicks(System.Diagnostics.Stopwatch)",
    ["System.Int64 System.Diagnostics.Stopwatch::get_ElapsedMilliseconds()"] = "ElapsedMilliseconds(System.Diagnostics.Stopwatch)",
    ["System.Int32 System.Environment::get_TickCount()"] = "TickCount()",
    ["System.Int64 System.Environment::get_TickCount64()"] = "TickCount64()",
    ["System.Guid System.Guid::NewGuid()"] = "NewGuid()",
    ["System.Random Akka.Util.ThreadLocalRandom::get_Current()"] = "ThreadRandom()",
    ["System.Void System.Random::.ctor()"] = "NewRandom()",
    ["System.Threading.Tasks.Task System.Threading.Tasks.Task::Delay(System.TimeSpan)"] = "Delay(System.TimeSpan)",
    ["System.Threading.Tasks.Task System.Threading.Tasks.Task::Delay(System.Int32)"] = "Delay(System.Int32)",
    ["System.Threading.Tasks.Task System.Threading.Tasks.Task::Delay(System.TimeSpan,System.Threading.CancellationToken)"] =
        "Delay(System.TimeSpan,System.Threading.CancellationToken)",
    ["System.Threading.Tasks.Task System.Threading.Tasks.Task::Delay(System.Int32,System.Threading.CancellationToken)"] =
        "Delay(System.Int32,System.Threading.CancellationToken)",
    ["System.Void System.Threading.CancellationTokenSource::.ctor(System.TimeSpan)"] = "NewCancellation(System.TimeSpan)",
    ["System.Void System.Threading.CancellationTokenSource::.ctor(System.Int32)"] = "NewCancellation(System.Int32)",
    ["System.Void System.Threading.CancellationTokenSource::CancelAfter(System.TimeSpan)"] =
        "CancelAfter(System.Threading.CancellationTokenSource,System.TimeSpan)",
    ["System.Void System.Threading.CancellationTokenSource::CancelAfter(System.Int32)"] =
        "CancelAfter(System.Threading.CancellationTokenSource,System.Int32)",
    ["System.Void System.Threading.Tasks.Task::Wait()"] = "Wait(System.Threading.Tasks.Task)",
    ["System.Boolean System.Threading.Tasks.Task::Wait(System.TimeSpan)"] = "Wait(System.Threading.Tasks.Task,System.TimeSpan)",
    ["System.Boolean System.Threading.Tasks.Task::Wait(System.Int32)"] = "Wait(System.Threading.Tasks.Task,System.Int32)",
};
var folder = args[0];
using var seam = AssemblyDefinition.ReadAssembly(Path.Combine(folder, $"{ambient}.dll"));
var replacements = seam.MainModule.GetType(ambient).Methods.Where(m => m.IsStatic)
    .ToDictionary(m => $"{m.Name}({string.Join(',', m.Parameters.Select(p => p.ParameterType.FullName))})");
var resolver = new DefaultAssemblyResolver();
resolver.AddSearchDirectory(folder);
Dictionary<string, byte[]> woven = [];
foreach (var path in Directory.GetFiles(folder, "Akka*.dll").Order())
{
    using var assembly = AssemblyDefinition.ReadAssembly(new MemoryStream(File.ReadAllBytes(path)), new() { AssemblyResolver = resolver });
    var module = assembly.MainModule;
    if (module.AssemblyReferences.Any(r => r.Name == seam.Name.Name)) continue;
    foreach (var method in module.GetTypes().SelectMany(t => t.Methods).Where(m => m.HasBody))
    {
        if (method.DeclaringType.FullName == "Akka.Util.ThreadLocalRandom") continue;
        foreach (var instruction in method.Body.Instructions)
        {
            if (instruction.Operand is not MethodReference called) continue;
            if (table.TryGetValue(called.FullName, out var name))
            {
                instruction.OpCode = OpCodes.Call;
                instruction.Operand = module.ImportReference(replacements[name]);
            }
            else if (called is { Name: "get_Result", DeclaringType: GenericInstanceType of }
                && of.ElementType.FullName == "System.Threading.Tasks.Task`1")
            {
                var result = new GenericInstanceMethod(module.ImportReference(
                    replacements.Values.Single(m => m is { Name: "Result", HasGenericParameters: true })));
                result.GenericArguments.Add(of.GenericArguments[0]);
                instruction.OpCode = OpCodes.Call;
                instruction.Operand = result;
            }
        }
    }
    using var output = new MemoryStream();
    assembly.Write(output);
    woven[path] = output.ToArray();
}
// The resolver keeps the assemblies open, so on Windows they can't be overwritten until it is disposed.
resolver.Dispose();
foreach (var (path, content) in woven) File.WriteAllBytes(path, content);
