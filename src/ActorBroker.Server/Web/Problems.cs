using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Server.Web;

/// <summary>Errors as problem details (RFC 9457), with Kafka's name of the error as <c>kafkaError</c>.</summary>
internal static class Problems
{
    public static ProblemHttpResult Of(int status, string detail, string? kafkaError = null) => TypedResults.Problem(
        detail, statusCode: status,
        extensions: kafkaError is null ? null : new Dictionary<string, object?> { ["kafkaError"] = kafkaError });

    public static ProblemHttpResult Of(KafkaException error) => Of(StatusOf(error), error.Message, ErrorTexts.NameOf(error.Code));

    /// <summary>Answers the requests whose handler has failed. When the server stops, it ends those that wait, such as open
    /// dashboards.</summary>
    public static async Task HandleAsync(HttpContext context, RequestDelegate next)
    {
        var disconnected = context.RequestAborted;
        var stopping = context.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(disconnected, stopping);
        context.RequestAborted = either.Token;
        ProblemHttpResult problem;
        try
        {
            await next(context);
            return;
        }
        catch (Exception e) when (Known(e) is { } known)
        {
            problem = known;
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            problem = Of(StatusCodes.Status503ServiceUnavailable, "The broker is shutting down.");
        }
        finally
        {
            context.RequestAborted = disconnected;
        }
        if (!context.Response.HasStarted) await problem.ExecuteAsync(context);
        else if (!stopping.IsCancellationRequested) context.Abort(); // The abort shows the client that the answer is incomplete.
    }

    private static ProblemHttpResult? Known(Exception error) => error switch
    {
        KafkaException e => Of(e),
        BadHttpRequestException e => Of(e.StatusCode, e.Message),
        UsageException or FormatException => Of(StatusCodes.Status400BadRequest, error.Message),
        IOException or TimeoutException => Of(StatusCodes.Status503ServiceUnavailable, error.Message),
        _ => null,
    };

    private static int StatusOf(KafkaException error) => error.Code switch
    {
        ErrorCode.UnknownTopicOrPartition or ErrorCode.GroupIdNotFound or ErrorCode.UnknownTopicId => StatusCodes.Status404NotFound,
        ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed or ErrorCode.SaslAuthenticationFailed or ErrorCode.SecurityDisabled =>
                StatusCodes.Status403Forbidden,
        ErrorCode.TopicAlreadyExists or ErrorCode.NonEmptyGroup or ErrorCode.GroupSubscribedToTopic => StatusCodes.Status409Conflict,
        ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => StatusCodes.Status413PayloadTooLarge,
        _ when error.IsRetriable => StatusCodes.Status503ServiceUnavailable,
        _ => StatusCodes.Status400BadRequest,
    };
}
