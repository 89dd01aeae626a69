using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Management;
using ActorBroker.Server.Monitoring;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>The pages that follow the cluster's state: each new state is sent as a server-sent event.</summary>
internal sealed class LivePages(KafkaClient client, ClusterObserver observer, EmbeddedBroker broker, MonitorPages monitor)
{
    /// <returns>Null if there is no such page.</returns>
    public IAsyncEnumerable<string>? Follow(string page, HttpRequest request, CancellationToken cancellation)
    {
        var query = RowQuery.Of(request.Query);
        var name = request.Query["name"].ToString();
        var json = PageJson.Default;
        Func<Task<string>>? render = page switch
        {
            "overview" => () => RenderAsync(json.OverviewPage, () => Read((_, rows) => rows.Overview(), needsAll: false)),
            "cluster" => () => RenderAsync(json.ClusterPage, () => Read((_, rows) => rows.Cluster(), needsAll: false)),
            "topics" => () => RenderAsync(
                json.TopicsPage, () => Read((_, rows) => rows.Topics.List(query), needsAll: query.Kind is not null)),
            "topic" => () => RenderAsync(json.TopicPage, () => Read(
                (history, rows) => history.Topics.TryGetValue(name, out var topic) ? rows.Topics.Details(topic, query) : null,
                missing: $"Topic '{name}' does not exist, or you are not authorized to describe it.")),
            "groups" => () => RenderAsync(json.GroupsPage, () => Read((_, rows) => rows.Consumers.List(query))),
            "group" => () => RenderAsync(json.GroupPage, () => GroupAsync(name, query)),
            "queues" => () => RenderAsync(json.QueuesPage, () => Read((_, rows) => rows.Consumers.Queues(query))),
            "queue" => () => RenderAsync(json.QueuePage, () => Read(
                (_, rows) => rows.Consumers.Queue(name), missing: $"Queue '{name}' does not exist, or you are not authorized to describe "
                    + "it.")),
            "exchanges" => () => RenderAsync(json.RoutesPage, () => RoutesAsync(query)),
            "alarms" => () => RenderAsync(json.AlarmsPage, () => monitor.AlarmsAsync(CancellationToken.None)),
            _ => null,
        };
        return render is null ? null : FollowAsync(page + request.QueryString, render, cancellation);
    }

    private static async Task<string> RenderAsync<T>(JsonTypeInfo<PageRows.Page<T>> type, Func<ValueTask<PageRows.Page<T>>> read)
    {
        PageRows.Page<T> page;
        try
        {
            page = await read();
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
        {
            page = new(default, e.Message);
        }
        return JsonSerializer.Serialize(page, type);
    }

    private async IAsyncEnumerable<string> FollowAsync(
        string key, Func<Task<string>> render, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var seen = 0L; ;)
        {
            seen = await observer.NextAsync(seen, cancellation);
            yield return await observer.RenderAsync(key, render).WaitAsync(cancellation);
        }
    }

    /// <param name="needsAll">True if the page would be misleading before the first reading is complete.</param>
    /// <param name="missing">The message if there are no rows.</param>
    private ValueTask<PageRows.Page<T>> Read<T>(Func<ClusterHistory, ClusterRows, T?> rowsOf, bool needsAll = true, string? missing = null)
        where T : class
    {
        var rules = ProblemRules.Of(broker);
        var nowMs = client.Options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return new(observer.Read(history =>
        {
            if (history.Health is null || (needsAll && !history.IsLoaded)) return new PageRows.Page<T>(null, history.Failure);
            var data = rowsOf(history, new(history, rules, nowMs));
            return new(data, history.Failure, data is null ? missing : null);
        }));
    }

    private async ValueTask<PageRows.Page<PageRows.GroupDetails>> GroupAsync(string key, RowQuery query)
    {
        var missing = $"Consumer '{key}' does not exist, or you are not authorized to describe it.";
        var admin = new GroupAdmin(client);
        // The key differs from the ID if the ID looks like the key of another kind of consumer.
        var id = observer.Read(history => history.Consumers.GetValueOrDefault(key)?.Consumer is { IsGroup: true } each ? each.Name : null);
        try
        {
            var described = id is not null ? await admin.DescribeAsync(id, CancellationToken.None) : null;
            var rebalances = id is not null ? await admin.HistoryAsync(id, CancellationToken.None) : [];
            return await Read(
                (history, rows) => history.Consumers.TryGetValue(key, out var consumer)
                    ? rows.Consumers.Details(consumer, described, rebalances, query)
                    : null,
                missing: missing);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            return new(null, null, missing);
        }
    }

    private async ValueTask<PageRows.Page<PageRows.Routes>> RoutesAsync(RowQuery query)
    {
        var routes = await new ExchangeAdmin(client).RoutesAsync(null, CancellationToken.None);
        var queues = await new QueueAdmin(client).ListAsync(host: null, name: null, CancellationToken.None);
        var names = new RouteNames(routes);
        var bindings = routes.Exchanges.SelectMany(ExchangesCommands.BindingsOf, (exchange, binding) => new PageRows.Binding(
            exchange.Name, exchange.VirtualHost, exchange.Label, Exchange.TypeNames[(int)exchange.Type], exchange.HasTopic, exchange.Delays,
            binding.Target is null ? null : names.DisplayTarget(binding.Target), binding.Records));
        var rows = new PageRows.Routes(
            query.Page(bindings.Where(each => query.Matches(each.Name, each.Label, each.Target)).ToList(), row => row),
            query.Page(queues.FindAll(queue => query.Matches(queue.ResourceName, queue.Name)), queue => ConsumerRows.QueueOf(queue)));
        return new(rows, null);
    }
}
