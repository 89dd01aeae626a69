using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Queues;
using ActorBroker.Security.Acls;

namespace ActorBroker.Exchanges.Handlers;

internal sealed class DescribeExchangesHandler(MetadataCache metadata) : ApiHandler<DescribeExchangesRequest, DescribeExchangesResponse>
{
    protected override Rule Permissions => new Rule()
        .Hides(Permission.DescribeTopicConfigs, (_, all, access) => all with
        {
            Exchanges = Array.FindAll(all.Exchanges, each => access.Permissions.Has(Permission.DescribeTopicConfigs, each.Name)),
        })
        .Hides(Permission.DescribeTopic, (_, all, access) =>
            all with { Queues = Array.FindAll(all.Queues, each => access.Permissions.Has(Permission.DescribeTopic, each.Name)) });

    protected override ValueTask<DescribeExchangesResponse> HandleAsync(DescribeExchangesRequest request, RequestContext context)
    {
        var image = metadata.Shown;
        var exchanges = Wanted(image.Routes.Exchanges).Select(each => new DescribeExchangesResponse.Exchange(
            each.Name, each.VirtualHost, each.Label, each.Type, each.HasOwnTopic, each.Delays, each.Alternate?.ToString(),
            [.. each.Bindings.Select(binding => binding.ToBinding())], !each.IsDurable, each.AutoDelete, each.IsInternal, each.Declaration,
            [.. each.Bindings.Select(binding => binding.Declaration)], each.Policy?.Name));
        var queues = Wanted(image.Queues).Select(each => new DescribeExchangesResponse.Queue(
            each.Name, each.VirtualHost, each.Label, each.IsDurable,
            each.IsDurable ? image.Partition(new(each.Name, 0))?.Leader ?? BrokerId.None : each.Home));
        return new(new DescribeExchangesResponse([.. exchanges], [.. queues]));

        IEnumerable<T> Wanted<T>(IReadOnlyDictionary<string, T> all) =>
            request.Name is null ? all.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => each.Value)
            : all.TryGetValue(request.Name, out var one) ? [one]
            : [];
    }
}

/// <summary>An exchange copies records on behalf of the client, so the client must be allowed to read them and to write to the
/// targets.</summary>
internal sealed class CreateExchangeHandler(IController controller, TopicIds ids, BrokerSettings settings)
    : ApiHandler<CreateExchangeRequest, CreateExchangeResponse>
{
    /// <summary>The controller checks the bindings one by one, and serves no other broker meanwhile.</summary>
    private const int MaxBindings = 1000;

    protected override Rule Permissions => new Rule()
        .Request(Permission.CreateTopic, Denied, (r, access) =>
            access.MayOnCluster(AclOperation.Create) || access.Permissions.Check(Permission.CreateTopic, r.Inbox.Name))
        .Request(Permission.ReadTopic, r => r.Inbox.Name, Denied)
        .Request(Permission.WriteTopic, r => r.Alternate, Denied)
        .Request(
            Permission.WriteTopic, Denied,
            (r, access) => r.Bindings.All(binding => access.Permissions.Check(Permission.WriteTopic, binding.Target)));

    protected override async ValueTask<CreateExchangeResponse> HandleAsync(CreateExchangeRequest request, RequestContext context)
    {
        var bindings = Array.ConvertAll(request.Bindings, BindingImage.Of);
        if (bindings.Length > MaxBindings || bindings.Sum(binding => binding.Length) > short.MaxValue)
            return new(ErrorCode.InvalidRequest, "The bindings in the request exceed the count or size limit. Add them with AlterBinding.");
        var result = NewTopics.Read(request.Inbox, ids.Next(), out var topic);
        if (result.IsOk) result = context.CountMutations(NewTopics.PartitionsOf(request.Inbox, settings), strictFrom: 0);
        if (!result.IsOk) return new(result.Error, result.Message);
        var mayAdopt = context.Permissions?.MayAdopt(request.Inbox.Name) ?? true;
        var command = new ControllerCommand.CreateInbox(topic!, request.Type, request.Alternate, [.. bindings], mayAdopt)
        {
            User = context.Principal.Name,
        };
        var answer =
            await controller.AskAsync(context, command, timeoutMs: 0, failure => new RoutesResponse(failure)).ConfigureAwait(false);
        return new(answer.Result.Error, answer.Result.Message);
    }

    private static CreateExchangeResponse Denied(CreateExchangeRequest request, Need need) => new(need.Error, need.Message);
}

/// <inheritdoc cref="CreateExchangeHandler"/>
internal sealed class AlterBindingHandler(LocalQueues queues, IController controller)
    : ApiHandler<AlterBindingRequest, AlterBindingResponse>
{
    protected override Rule Permissions => new Rule()
        .Request(Permission.AlterTopicConfigs, r => r.Exchange, (_, need) => new(need.Error, need.Message))
        .Request(Permission.ReadTopic, r => r.Exchange, (_, need) => new(need.Error, need.Message))
        .Request(Permission.WriteTopic, r => Target.Parse(r.Binding.Target).Name, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<AlterBindingResponse> HandleAsync(AlterBindingRequest request, RequestContext context)
    {
        var image = queues.Image;
        var binding = BindingImage.Of(request.Binding);
        if (binding.Length > short.MaxValue) return new(ErrorCode.InvalidRequest, "The binding is too long.");
        if (request.IsBound && binding.Target.Kind == TargetKind.Queue && image.Queue(binding.Target.Name) is { Owner.Length: > 0 })
            return new(ErrorCode.InvalidRequest,
                $"Queue '{binding.Target.Name}' is exclusive and can only be bound by the connection that owns it.");
        // A binding of another protocol may have a declaration, which this API does not show.
        if (image.Exchange(request.Exchange) is { } exchange && binding.ToText(exchange.Type) is var text)
            binding = exchange.Bindings.FirstOrDefault(b => b.Target == binding.Target && b.ToText(exchange.Type) == text) ?? binding;
        ControllerCommand command = request.IsBound
            ? new ControllerCommand.Bind(request.Exchange, binding)
            : new ControllerCommand.Unbind(request.Exchange, binding);
        var answer =
            await controller.AskAsync(context, command, timeoutMs: 0, failure => new RoutesResponse(failure)).ConfigureAwait(false);
        var result = await queues.SpreadAsync(command, answer.Result).ConfigureAwait(false);
        return new(result.Error, result.Message);
    }
}

internal sealed class DeleteExchangeHandler(IController controller) : ApiHandler<DeleteExchangeRequest, DeleteExchangeResponse>
{
    protected override Rule Permissions =>
        new Rule().Request(Permission.DeleteTopic, r => r.Exchange, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<DeleteExchangeResponse> HandleAsync(DeleteExchangeRequest request, RequestContext context)
    {
        var command = new ControllerCommand.DeleteExchange(request.Exchange, IfUnused: false);
        var answer =
            await controller.AskAsync(context, command, timeoutMs: 0, failure => new RoutesResponse(failure)).ConfigureAwait(false);
        return new(answer.Result.Error, answer.Result.Message);
    }
}
