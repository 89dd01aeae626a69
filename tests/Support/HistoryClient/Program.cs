using ActorBroker.Tests.Support.HistoryClient;

// Except for the verbs count and store, the command line and the events are those of tests/Interop/Scripts/history.py.
var options = args.Skip(1).Chunk(2).ToDictionary(pair => pair[0].TrimStart('-'), pair => pair[1]);
if (args[0] == "count")
{
    await Counting.RunAsync(options);
    return;
}
if (args[0] == "store")
{
    await Storing.RunAsync(options);
    return;
}
var ended = Task.Run(Console.In.ReadToEndAsync); // Console.In has no asynchronous reads.
if (args[0] == "produce") await Producing.RunAsync(options, ended);
else
{
    using var stop = new CancellationTokenSource();
    _ = ended.ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);
    await Reading.RunAsync(options, stop.Token);
}
