using System.CommandLine;
using System.CommandLine.Completions;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;

namespace ActorBroker.Server.Commands;

/// <summary>Completes the names of topics and groups in the shell. It asks the brokers that the unfinished command line names.</summary>
internal static class NameCompletion
{
    /// <summary>The time limit is short, because the user waits while typing.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);

    /// <param name="connect">Connects to the brokers that a command line names.</param>
    public static void AddTo(Command command, Func<ParseResult, KafkaClient> connect)
    {
        // Without a HelpName, the help would list all completions.
        foreach (var argument in command.Arguments)
            if (Add(argument.CompletionSources, argument.Name)) argument.HelpName ??= argument.Name;
        foreach (var option in command.Options)
            if (Add(option.CompletionSources, option.Name)) option.HelpName ??= option.Name.TrimStart('-').ToUpperInvariant();

        bool Add(List<Func<CompletionContext, IEnumerable<CompletionItem>>> sources, string name)
        {
            if (name is "TOPIC" or "SOURCE" or "--topic" or "--topic-list") sources.Add(context => Complete(context, connect, TopicsAsync));
            else if (name is "GROUP" or "--group") sources.Add(context => Complete(context, connect, GroupsAsync));
            else return false;
            return true;
        }
    }

    private static IEnumerable<CompletionItem> Complete(
        CompletionContext context, Func<ParseResult, KafkaClient> connect,
        Func<KafkaClient, CancellationToken, Task<IEnumerable<string>>> namesOf)
    {
        if (context.WordToComplete.StartsWith('-')) return []; // The word is an option.
        try
        {
            using var limit = new CancellationTokenSource(Limit);
            var names = Task.Run(async () =>
            {
                await using var client = connect(context.ParseResult);
                return await namesOf(client, limit.Token);
            }).WaitAsync(limit.Token).GetAwaiter().GetResult();
            return names.Where(name => name.StartsWith(context.WordToComplete, StringComparison.Ordinal) && IsPlainWord(name))
                .Select(name => new CompletionItem(name));
        }
        catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException or KafkaException or UsageException
            or ClientConfigException)
        {
            return []; // A message would spoil the command line that the user types.
        }
    }

    /// <summary>Clients choose the names of groups. Bash expands the offered words and inserts them without quotes, so a name such as
    /// <c>$(command)</c> would run on the operator's machine.</summary>
    private static bool IsPlainWord(string name) =>
        name is [not ('-' or '@'), ..] && name.All(c => char.IsLetterOrDigit(c) || "._-:/@+=,%".Contains(c, StringComparison.Ordinal));

    private static async Task<IEnumerable<string>> TopicsAsync(KafkaClient client, CancellationToken cancellation) =>
        (await new TopicAdmin(client).AllAsync(cancellation)).Select(topic => topic.Name).OfType<string>();

    private static async Task<IEnumerable<string>> GroupsAsync(KafkaClient client, CancellationToken cancellation) =>
        (await new GroupAdmin(client).ListAsync(cancellation)).Select(group => group.GroupId);
}
