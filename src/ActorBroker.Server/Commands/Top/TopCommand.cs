using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using Spectre.Console;

namespace ActorBroker.Server.Commands;

/// <summary><c>top</c> shows a live view of the busiest topics and of the groups with the largest lags. If the output is not a terminal,
/// the command writes the view once.</summary>
internal static class TopCommand
{
    private static readonly string[] TopicColumns = ["TOPIC", "PARTITIONS", "IN/s", "OUT/s", "SIZE"];
    private static readonly string[] GroupColumns = ["GROUP", "STATE", "LAG", "CONSUMED/s", "LAG-TREND", "CAUGHT-UP-IN"];

    /// <summary>The time over which rates are computed. Consumers commit every five seconds by default.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "top", "Monitor topic throughput, topic size and consumer lag");
        var interval = command.Flag<double>("--interval, -i", "Refresh interval in seconds", otherwise: () => 1);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (interval.Value is not (>= 0.1 and <= 3600 and var seconds))
                throw new UsageException($"{interval.Name} must be between 0.1 and 3600 seconds");
            using var pause = new PeriodicTimer(TimeSpan.FromSeconds(seconds), io.Time);
            var first = await TopSample.ReadAsync(client, cancellation);
            if (io.OutIsTerminal && !output.IsJson) await WatchAsync(io, client, first, pause, cancellation);
            else
            {
                await pause.WaitForNextTickAsync(cancellation);
                Write(output, Activity.Between(first, await TopSample.ReadAsync(client, cancellation)));
            }
        });
    }

    private static async Task WatchAsync(
        CommandIo io, KafkaClient client, TopSample first, PeriodicTimer pause, CancellationToken cancellation)
    {
        var console = AnsiConsole.Create(new()
        {
            ColorSystem = io.OutHasColors ? ColorSystemSupport.Standard : ColorSystemSupport.NoColors,
        });
        var samples = new Queue<TopSample>([first]);
        try
        {
            await console.Live(new Text("Measuring...")).AutoClear(true).StartAsync(async view =>
            {
                while (!IsEndRequested(io) && await pause.WaitForNextTickAsync(cancellation))
                {
                    try
                    {
                        var sample = await TopSample.ReadAsync(client, cancellation);
                        view.UpdateTarget(View(Activity.Between(samples.Peek(), sample), (console.Profile.Height - 8) / 2));
                        samples.Enqueue(sample);
                        while (sample.Time - samples.Peek().Time > Window) samples.Dequeue();
                    }
                    catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
                    {
                        view.UpdateTarget(new Text(e.Message)); // A broker may restart, so the view shows the error and continues.
                    }
                }
            });
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Ctrl+C is the normal end.
        }
    }

    private static bool IsEndRequested(CommandIo io)
    {
        while (io.InIsTerminal && Console.KeyAvailable)
            if (Console.ReadKey(intercept: true).KeyChar is 'q' or 'Q') return true;
        return false;
    }

    private static void Write(Output output, Activity activity)
    {
        if (output.IsJson)
        {
            output.Json(activity);
            return;
        }
        output.Table(TopicColumns, activity.Topics.Select(Cells));
        output.Line("");
        output.Table(GroupColumns, activity.Groups.Select(Cells));
    }

    private static Rows View(Activity activity, int rows) => new(
        Table(TopicColumns, activity.Topics.Select(Cells), rows), new Text(""), Table(GroupColumns, activity.Groups.Select(Cells), rows),
        new Text("q: end", new Style(decoration: Decoration.Dim)));

    /// <summary>Shows as many rows as the terminal has space for, and the number of the other rows.</summary>
    private static Rows Table(string[] columns, IEnumerable<string[]> cells, int max)
    {
        var all = cells.ToList();
        var shown = Math.Max(1, max);
        var table = new Table { Border = TableBorder.None, Expand = true };
        foreach (var (at, column) in columns.Index())
            table.AddColumn(new TableColumn(new Text(column, new Style(decoration: Decoration.Bold)))
            {
                Alignment = at == 0 ? Justify.Left : Justify.Right,
            });
        foreach (var row in all.Take(shown)) table.AddRow(row.Select(cell => new Text(cell) { Overflow = Overflow.Ellipsis }));
        return new Rows(all.Count <= shown ? [table] : [table, new Text($"and {all.Count - shown} more")]);
    }

    private static string[] Cells(TopicActivity topic) =>
        [topic.Topic, Number(topic.Partitions), Number(topic.In), Number(topic.Out), ByteSize.Text(topic.SizeBytes)];

    private static string[] Cells(GroupActivity group) =>
    [
        group.Group, group.State, LagText.RecordsOf(group.Behind) ?? "?", Number(group.Consumed),
        group.Trend is { } trend ? $"{trend:+0/s;-0/s;0/s}" : "?",
        group.CaughtUpIn is { } time ? ProgressLine.TextOf(time)
        : group.Lag == 0 ? "-"
        : group.Lag is null || group.Trend is null ? "?"
        : "never",
    ];

    private static string Number(double? number) => number is null ? "?" : $"{number:F0}";
}
