using ActorBroker.Apis;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Security;

namespace ActorBroker.Controller;

/// <summary>Sends administrators' requests to the controller, and logs their changes.</summary>
internal static class ControllerRequests
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(5);

    public static readonly ApiResult TimedOut = new(
        ErrorCode.RequestTimedOut,
        "The controller did not respond in time; the change may still take effect. Check whether it was applied before you try again.");

    /// <param name="timeoutMs">The client's timeout. With 0 or less, the request gets the default of 30 seconds.</param>
    public static TimeSpan TimeoutOf(int timeoutMs) =>
        timeoutMs <= 0 ? DefaultTimeout : TimeSpan.FromMilliseconds(Math.Min(timeoutMs, MaxTimeout.TotalMilliseconds));

    public static CommandSource AsCommandSource(this ClientContext context) => new(context.Tenant, context.Client.Address);

    /// <param name="context">The request, for the audit log.</param>
    /// <param name="timeoutMs">See <see cref="TimeoutOf"/>.</param>
    /// <param name="failed">Makes the answer if the controller does not answer in time.</param>
    public static async ValueTask<TResponse> AskAsync<TResponse>(
        this IController controller, RequestContext context, ControllerCommand command, int timeoutMs, Func<ApiResult, TResponse> failed)
        where TResponse : ControllerResponse
    {
        TResponse answer;
        try
        {
            answer = (TResponse)await controller.AskAsync(command, TimeoutOf(timeoutMs), context.AsCommandSource()).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            answer = failed(TimedOut);
        }
        AuditLog.Changed(context, command, answer);
        return answer;
    }
}
