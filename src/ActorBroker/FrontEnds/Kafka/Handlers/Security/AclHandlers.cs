using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Kafka.Handlers.Security;

internal sealed class DescribeAclsHandler(MetadataCache metadata) : ApiHandler<DescribeAclsRequest, DescribeAclsResponse>
{
    protected override Rule Permissions => new Rule()
        .Cluster(AclOperation.Describe, (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message });

    protected override ValueTask<DescribeAclsResponse> HandleAsync(DescribeAclsRequest request, RequestContext context)
    {
        if (context.Permissions is null)
            return new(new DescribeAclsResponse { ErrorCode = ErrorCode.SecurityDisabled, ErrorMessage = Authorizer.None.Message });
        var filter = request.Filter();
        if (AclRules.ProblemWith(filter) is { } problem)
            return new(new DescribeAclsResponse { ErrorCode = ErrorCode.InvalidRequest, ErrorMessage = problem });
        var found = metadata.Current.Acls.All.Where(filter.Selects).Where(acl => filter.Lists(acl, request.IncludeSubjects))
            .GroupBy(static acl => (acl.ResourceType, acl.ResourceName, acl.PatternType));
        return new(new DescribeAclsResponse
        {
            Resources = [.. found.Select(static acls => new DescribeAclsResponse.Resource(
                acls.Key.ResourceType, acls.Key.ResourceName, acls.Key.PatternType,
                [.. acls.Select(
                    static acl => new DescribeAclsResponse.Description(acl.Principal, acl.Host, acl.Operation, acl.PermissionType))]))],
        });
    }
}

internal sealed class CreateAclsHandler(IController controller) : ApiHandler<CreateAclsRequest, CreateAclsResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (request, need) => new(
        Array.ConvertAll(request.Creations, _ => new CreateAclsResponse.Result(need.Error, need.Message))));

    protected override async ValueTask<CreateAclsResponse> HandleAsync(CreateAclsRequest request, RequestContext context)
    {
        var answer = context.Permissions is null
            ? All(Authorizer.None)
            : await controller.AskAsync(context, new ControllerCommand.CreateAcls([.. request.Creations]), timeoutMs: 0, All)
                .ConfigureAwait(false);
        return new([.. answer.Results.Select(static result => new CreateAclsResponse.Result(result.Error, result.Message))]);

        ControllerCommand.CreateAcls.Answer All(ApiResult result) => new([.. request.Creations.Select(_ => result)]);
    }
}

internal sealed class DeleteAclsHandler(IController controller) : ApiHandler<DeleteAclsRequest, DeleteAclsResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (request, need) => new(
        Array.ConvertAll(request.Filters, _ => new DeleteAclsResponse.FilterResult(need.Error, need.Message, []))));

    protected override async ValueTask<DeleteAclsResponse> HandleAsync(DeleteAclsRequest request, RequestContext context)
    {
        var answer = context.Permissions is null
            ? All(Authorizer.None)
            : await controller.AskAsync(context, new ControllerCommand.DeleteAcls([.. request.Filters]), timeoutMs: 0, All)
                .ConfigureAwait(false);
        return new([.. answer.Results.Zip(request.Filters, (result, filter) => new DeleteAclsResponse.FilterResult(
            result.Result.Error, result.Result.Message,
            [.. result.Acls.Where(acl => filter.Lists(acl, request.IncludeSubjects))
                .Select(static acl => new DeleteAclsResponse.MatchingAcl(ErrorCode.None, null, acl))]))]);

        ControllerCommand.DeleteAcls.Answer All(ApiResult outcome) =>
            new([.. request.Filters.Select(_ => new DeletedAcls(outcome, ImmutableArray<Acl>.Empty))]);
    }
}
