namespace ActorBroker.Tests.Interop.Amqp;

/// <summary>Runs the programs for clients in other languages. Each checks its scenarios itself, and prints their names.</summary>
public sealed class ScriptTests(AmqpBroker broker) : IClassFixture<AmqpBroker>
{
    [SkippableFact]
    public async Task Pika_works() => Assert.Equal(
        ["publish", "returned", "request", "retry_and_error_queue", "delay"], await RunAsync(Interpreters.Python("pika"), "amqp_pika.py"));

    [SkippableFact]
    public async Task Amqplib_works() => Assert.Equal(
        ["publish", "returned", "request", "retryAndErrorQueue", "delay"], await RunAsync(Interpreters.Node("amqplib"), "node/amqplib.js"));

    [SkippableFact]
    public async Task Celery_works() => Assert.Equal(
        ["results", "failure", "retry", "countdown", "ping", "shutdown"], await RunAsync(Interpreters.Python("celery"), "amqp_celery.py"));

    private Task<IReadOnlyList<string>> RunAsync(string? interpreter, string script)
    {
        Skip.If(interpreter is null, "The client is not installed (.ci/run installs it)");
        return ChildProcess.RunAsync(interpreter, [Path.Combine(Repository.Clients, script), broker.Uri.AbsoluteUri]);
    }
}
