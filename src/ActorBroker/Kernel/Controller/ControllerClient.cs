using ActorBroker.Core.Controller;
using ActorBroker.Metadata;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>The cluster's controller, on whichever broker it runs.</summary>
internal interface IController
{
    /// <summary>Sends a command to the controller. When the task ends, the changes are durable, and this broker has published them: a
    /// client that has received the response to CreateTopics finds the topic.</summary>
    /// <exception cref="TimeoutException">No answer arrived in time. The command may have taken effect.</exception>
    Task<ControllerResponse> AskAsync(ControllerCommand command, TimeSpan timeout);

    /// <summary>Sends a command on behalf of a client, whose other commands then can't delay those of other clients.</summary>
    /// <inheritdoc cref="AskAsync(ControllerCommand, TimeSpan)"/>
    Task<ControllerResponse> AskAsync(ControllerCommand command, TimeSpan timeout, CommandSource source) => AskAsync(command, timeout);

    /// <inheritdoc cref="AskAsync(ControllerCommand, TimeSpan)"/>
    /// <typeparam name="TResponse">The command's own answer.</typeparam>
    async Task<TResponse> AskAsync<TResponse>(ControllerCommand command, TimeSpan timeout)
        where TResponse : ControllerResponse => (TResponse)await AskAsync(command, timeout).ConfigureAwait(false);
}

/// <summary>Sends commands to the controller through this broker's <see cref="ControllerNode"/>. Retries an unanswered command within the
/// caller's timeout, because messages between processes may be lost, and the controller may move.</summary>
/// <param name="incarnation">Identifies this process.</param>
/// <param name="retry">The time after which a command is retried.</param>
internal sealed class ControllerClient(
    IActorRef node, UInt128 incarnation, MetadataCache metadata, TimeSpan retry, TimeProvider time) : IController
{
    private long _numbers;

    public Task<ControllerResponse> AskAsync(ControllerCommand command, TimeSpan timeout) => AskAsync(command, timeout, CommandSource.None);

    public async Task<ControllerResponse> AskAsync(ControllerCommand command, TimeSpan timeout, CommandSource source)
    {
        var started = time.GetTimestamp();
        var response = await SendAsync(command, timeout, source: source).ConfigureAwait(false);
        // A replica on a stalled disk delays this broker's next image, and must not delay the next report about that disk.
        if (command is ControllerCommand.ReportReplicas) return response.Answer;
        var left = timeout - time.GetElapsedTime(started);
        await metadata.WhenAtLeastAsync(response.Version).WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time)
            .ConfigureAwait(false);
        return response.Answer;
    }

    /// <summary>Sends a command, but does not wait until this broker has published the changes.</summary>
    /// <param name="stopped">Ends the attempts before the timeout.</param>
    /// <inheritdoc cref="IController.AskAsync(ControllerCommand, TimeSpan)"/>
    public async Task<Response> SendAsync(ControllerCommand command, TimeSpan timeout, Task? stopped = null, CommandSource? source = null)
    {
        var started = time.GetTimestamp();
        // Before the first image, the cluster's level is not known, and only the controller checks it.
        if (metadata.Current is { ClusterId.Length: > 0 } image && VersionGate.Refusal(image, command) is { } refusal)
            return new Response(0, refusal, image.Version);
        var (user, connection) = source ?? CommandSource.None;
        var request = new Request(incarnation, Interlocked.Increment(ref _numbers), command) { User = user, Connection = connection };
        var reason = "";
        while (true)
        {
            var left = timeout - time.GetElapsedTime(started);
            if (left <= TimeSpan.Zero)
                throw new TimeoutException($"The controller did not respond within {timeout.TotalSeconds:F1} s.{reason}");
            if (stopped is { IsCompleted: true }) throw new OperationCanceledException("The broker has stopped.");
            var pause = retry < left ? retry : left;
            switch (await TryAskAsync(request, pause).ConfigureAwait(false))
            {
                case Response response: return response;
                case Failed failed:
                    reason = $" {failed.Reason}";
                    await Task.Delay(pause, time).ConfigureAwait(false); // The pause gives another controller time to start.
                    break;
            }
        }
    }

    /// <returns>Null if no answer arrived in time.</returns>
    private async Task<object?> TryAskAsync(Request request, TimeSpan timeout)
    {
        try
        {
            return await node.Ask<object>(request, timeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
