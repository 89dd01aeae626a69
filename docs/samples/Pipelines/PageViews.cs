using ActorBroker.Client;
using ActorBroker.Streams;
using Akka.Actor;

namespace Pipelines;

/// <summary>One topic of page views has three uses: sessions and alarms while the views arrive, and a report afterwards.</summary>
internal static class PageViews
{
    private const int FailuresForAlarm = 3;
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(5);
    private static readonly DateTimeOffset Morning = new(DateTime.UtcNow.Date.AddDays(-1).AddHours(9));

    private static readonly (int Minute, string User, View View)[] Visits =
    [
        (0, "ann", new("/apples")),
        (2, "bob", new("/apples")),
        (3, "ann", new("/pay", Failed: true)),
        (4, "bob", new("/pay", Failed: true)),
        (5, "ann", new("/pay", Failed: true)),
        (1, "bob", new("/pears", Failed: true)), // A phone was offline, so this view arrives after later views.
        (30, "ann", new("/pay")),
        (60, "eve", new("/apples")), // Event time moves only with records, so this view ends the last session of Ann.
    ];

    public static async Task RunAsync(ActorSystem system, string folder)
    {
        var client = ActorBrokerClient.Get(system);
        await client.Admin.CreateTopicAsync("views");

        var topology = new Topology("activity");
        var views = topology.Stream<View>("views");
        views.Sessions(gap: TimeSpan.FromMinutes(10), grace: TimeSpan.FromMinutes(5)).Count("sessions", finalOnly: true);
        views.Repartition("by-page", view => view.Page).Process<int, string>("alarms", OnView, OnQuiet);
        await using var running = await topology.StartAsync(system, new(folder));

        var site = client.CreateProducer<View>();
        foreach (var (minute, user, view) in Visits)
            await site.SendAsync(new("views", user, view) { Timestamp = Morning.AddMinutes(minute) });

        foreach (var session in await ReadAsync<Windowed<long>>(client, "sessions", group: "marketing", count: 3))
            Console.WriteLine(
                $"  session of {session.Key}: {session.Value!.Start:HH:mm} to {session.Value.End:HH:mm}, views: {session.Value.Value}");
        foreach (var alarm in await ReadAsync<string>(client, "alarms", group: "pager", count: 2))
            Console.WriteLine($"  {alarm.Timestamp:HH:mm} {alarm.Key} {alarm.Value}");

        // The live steps have not removed any record, so a group that starts later reads all of them.
        var all = await ReadAsync<View>(client, "views", group: "nightly report", Visits.Length);
        var pages = all.CountBy(view => view.Value!.Page).Select(page => $"{page.Key} {page.Value}");
        Console.WriteLine($"  the nightly report read from offset {all[0].Offset}: {string.Join(", ", pages)}");
    }

    /// <summary>The state of a page is the number of its failures. Each failure moves the timer that resets this number.</summary>
    private static void OnView(KeyState<int, string> page, Record<View> view)
    {
        if (!view.Value!.Failed) return;
        var failures = page.Get() + 1;
        page.Set(failures, timer: page.Time + Quiet);
        if (failures == FailuresForAlarm) page.Emit($"alarm: {failures} failures");
    }

    private static void OnQuiet(KeyState<int, string> page, long slot)
    {
        if (page.Get() >= FailuresForAlarm) page.Emit($"has had no failure for {Quiet.TotalMinutes} minutes");
        page.Remove();
    }

    private static async Task<List<Record<T>>> ReadAsync<T>(ActorBrokerClient client, string topic, string group, int count)
    {
        await using var consumer = client.CreateConsumer<T>(group);
        consumer.Subscribe(topic);
        return await consumer.ReadAsync().Take(count).ToListAsync();
    }

    private sealed record View(string Page, bool Failed = false);
}
