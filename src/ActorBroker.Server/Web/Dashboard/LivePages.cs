using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>The pages that follow the cluster's state: each new state is sent as a server-sent event.</summary>
internal sealed class LivePages(KafkaClient client, ClusterObserver observer)
{
    private long NowMs => client.Options.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <returns>Null if there is no such page.</returns>
    public IAsyncEnumerable<string>? Follow(string page, HttpRequest request, CancellationToken cancellation)
    {
        var query = request.Query;
        var name = query["name"].ToString();
        Func<Task<string>>? render = page switch
        {
            "overview" => () => Render(rows => rows.Overview(), PageJson.Default.OverviewPage),
            "topics" => () => Render(rows => rows.Topics(QueryOf(query)), PageJson.Default.TopicsPage),
            "groups" => () => Render(rows => rows.Groups(QueryOf(query)), PageJson.Default.GroupsPage),
            "topic" => () => TopicAsync(name, QueryOf(query)),
            "group" => () => GroupAsync(name, QueryOf(query)),
            "exchanges" => () => RoutesAsync(QueryOf(query)),
            _ => null,
        };
        return render is null ? null : FollowAsync(page + request.QueryString, render, cancellation);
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

    private Task<string> Render<T>(Func<RowBuilder, T> rows, JsonTypeInfo<PageRows.Page<T>> type) =>
        Task.FromResult(JsonSerializer.Serialize(
        observer.Read(h => new PageRows.Page<T>(h.Health is null ? default : rows(new(h, NowMs)), h.Failure)), type));

    private async Task<string> TopicAsync(string name, RowBuilder.Query query)
    {
        PageRows.Page<PageRows.TopicDetails> page;
        try
        {
            var configs = await new ConfigAdmin(client).OwnAsync(ConfigResourceType.Topic, [name], CancellationToken.None);
            page = observer.Read(h => new PageRows.Page<PageRows.TopicDetails>(
                h.Topics.TryGetValue(name, out var topic)
                    ? new RowBuilder(h, NowMs).TopicDetails(topic, configs.GetValueOrDefault(name) ?? [], query)
                    : null,
                h.Failure, h.Topics.ContainsKey(name) ? null : $"There is no topic {name}."));
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
        {
            page = new(null, e.Message);
        }
        return JsonSerializer.Serialize(page, PageJson.Default.TopicPage);
    }

    private async Task<string> GroupAsync(string name, RowBuilder.Query query)
    {
        PageRows.Page<PageRows.GroupDetails> page;
        try
        {
            var admin = new GroupAdmin(client);
            var isGroup = observer.Read(h => h.Groups.GetValueOrDefault(name)?.Owner is null);
            var described = isGroup
                ? await admin.DescribeAsync(name, CancellationToken.None)
                : new(new() { GroupId = name }, default, new Dictionary<string, List<TopicPartition>>());
            var rebalances = isGroup ? await admin.HistoryAsync(name, CancellationToken.None) : [];
            page = observer.Read(h => new PageRows.Page<PageRows.GroupDetails>(
                h.Groups.TryGetValue(name, out var group) ? new RowBuilder(h, NowMs)
                    .GroupDetails(group, described, rebalances, query) : null, h.Failure));
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            page = new(null, null, $"There is no group {name}.");
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
        {
            page = new(null, e.Message);
        }
        return JsonSerializer.Serialize(page, PageJson.Default.GroupPage);
    }

    private async Task<string> RoutesAsync(RowBuilder.Query query)
    {
        PageRows.Page<PageRows.Routes> page;
        try
        {
            var routes = await new ExchangeAdmin(client).RoutesAsync(null, CancellationToken.None);
            var queues = await new QueueAdmin(client).ListAsync(host: null, name: null, CancellationToken.None);
            page = new(RowBuilder.Routes(routes, queues, query), null);
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
        {
            page = new(null, e.Message);
        }
        return JsonSerializer.Serialize(page, PageJson.Default.RoutesPage);
    }

    private static RowBuilder.Query QueryOf(IQueryCollection query) => new(
        query["sort"], query["order"] == "desc", query["filter"], query["internal"] == "true",
        Math.Max(0, NumberOf(query, "skip", 0)), Math.Clamp(NumberOf(query, "take", 50), 1, RowBuilder.MaxRows));

    private static int NumberOf(IQueryCollection query, string name, int otherwise) =>
        int.TryParse(query[name], System.Globalization.CultureInfo.InvariantCulture, out var number) ? number : otherwise;
}
