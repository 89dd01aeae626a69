using ActorBroker.Tests.Support.StreamsProgram;

// ENGINE OPERATOR,... SERVERS APPLICATION STATE_DIRECTORY COMMIT_MS. The program prints one line before it starts the engine, and stops
// the engine at the end of its input. The runtime loads the native libraries and the code of an engine only when the engine runs.
var job = new Job(args[1].Split(','), args[2], args[3], args[4], TimeSpan.FromMilliseconds(int.Parse(args[5])));
var stop = Task.Run(Console.In.ReadToEnd);
Console.WriteLine("starting");
Console.SetOut(Console.Error); // Akka.NET logs to standard output, which the parent does not read any further.
await (args[0] switch
{
    "ours" => OurEngine.RunAsync(job, stop),
    "streamiz" => StreamizEngine.RunAsync(job, caches: false, stop),
    "streamiz-cache" => StreamizEngine.RunAsync(job, caches: true, stop),
    var other => throw new ArgumentException($"There is no engine {other}"),
});
