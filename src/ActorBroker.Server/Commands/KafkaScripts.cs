namespace ActorBroker.Server.Commands;

/// <summary>Accepts the command lines of Kafka's scripts: <c>kafka-topics.sh --create --topic t</c> is <c>topics create --topic t</c>. The
/// scripts in <c>ops/bin</c> only pass their name and their arguments.</summary>
internal static class KafkaScripts
{
    private const string ShareConsumer = "kafka-console-share-consumer";

    private static readonly Dictionary<string, string> Commands = new()
    {
        ["kafka-topics"] = "topics",
        ["kafka-consumer-groups"] = "groups",
        ["kafka-share-groups"] = "groups",
        ["kafka-configs"] = "configs",
        ["kafka-acls"] = "acls",
        ["kafka-cluster"] = "cluster",
        ["kafka-transactions"] = "transactions",
        ["kafka-console-producer"] = "produce",
        ["kafka-console-consumer"] = "consume",
        [ShareConsumer] = "consume",
    };

    /// <summary>The verbs that Kafka's scripts have as flags.</summary>
    private static readonly Dictionary<string, string[]> Verbs = new()
    {
        ["topics"] = ["create", "list", "describe", "alter", "delete"],
        ["groups"] = ["list", "describe", "reset-offsets", "delete-offsets", "delete"],
        ["configs"] = ["describe", "alter"],
        ["acls"] = ["list", "add", "remove"],
        ["quotas"] = ["describe", "alter"],
    };

    /// <summary>kafka-transactions has verbs, not flags, but other flags may come before them.</summary>
    private static readonly string[] TransactionVerbs =
        ["list", "describe", "describe-producers", "find-hanging", "abort", "forceTerminateTransaction"];

    /// <summary>The hidden flag of <c>describe</c> for programs that read the output of Kafka's scripts.</summary>
    public static Flag<bool> Lines(Verb command) => command.Switch("--kafka-lines",
        "Use the output format of Kafka's script", hidden: true);

    /// <summary>The hidden flag by which kafka-share-groups leaves other groups alone.</summary>
    public static Flag<bool> OnlyShare(Verb command) => command.Switch("--share", "Only share groups", hidden: true);

    /// <summary>The hidden flag by which kafka-consumer-groups omits share groups.</summary>
    public static Flag<bool> NoShare(Verb command) => command.Switch("--no-share", "Exclude share groups", hidden: true);

    public static string[] Normalize(string[] args)
    {
        if (args.Length == 0) return args;
        if (args[0] is "configs" or "kafka-configs" or "kafka-configs.sh")
        {
            if (Array.Exists(args, arg => arg.Contains("SCRAM-SHA-", StringComparison.Ordinal)))
                return ["users", "configs", .. args[1..].Where(arg => arg != "alter")];
            args = QuotasOf(args);
        }
        var script = args[0].EndsWith(".sh", StringComparison.Ordinal) ? args[0][..^3] : args[0];
        if (script == "kafka-server-start") return ServerStart(args[1..]);
        if (script == "kafka-features") return Features(args[1..]);
        if (script == "kafka-reassign-partitions") return ["topics", "reassign", .. args[1..]];
        if (script == "kafka-delete-records") return ["topics", "delete-records", "--kafka-lines", "--execute", .. args[1..]];
        if (script == "kafka-cluster") args = [.. args.Select(arg => arg is "--config" or "-c" ? "--command-config" : arg)];
        if (script == "zookeeper-shell") return ZooKeeperShell(args[1..]);
        if (script == "kafka-metadata-quorum") return QuorumOf(args[1..]);
        if (!Commands.TryGetValue(script, out var command)) return VerbFirst(args);
        if (args is [_, "--version"]) return ["--version"];
        if (script == ShareConsumer)
            args = args.Contains("--group")
                ? [.. args.Select(arg => arg == "--group" ? "--share-group" : arg)]
                : [.. args, "--share-group", "console-share-consumer"];
        args = VerbFirst([command, .. args[1..]]);
        if (script == "kafka-share-groups" && args is [_, "list" or "delete" or "reset-offsets" or "delete-offsets", ..])
            return [.. args[..2], "--share", .. args[2..]];
        if (script == "kafka-consumer-groups" && args is [_, "list", ..]) return [.. args[..2], "--no-share", .. args[2..]];
        return args is ["topics" or "configs", "describe", ..] or ["acls", "list", ..]
            ? [.. args[..2], "--kafka-lines", .. args[2..]]
            : args;
    }

    /// <summary>The script in <c>ops/bin</c> has removed <c>-daemon</c>. Any other word with one dash counts as the file, as in Kafka.
    /// Otherwise <c>serve</c> would read <c>-daemon../server.properties</c> as <c>-d aemon../server.properties</c>, and start without the
    /// file.</summary>
    private static string[] ServerStart(string[] args) =>
        args is [var file, ..] && !file.StartsWith("--", StringComparison.Ordinal) && file != "-h"
            ? ["serve", $"--config={file}", .. args[1..]]
            : ["serve", .. args];

    /// <summary>zookeeper-shell takes the address as its first argument.</summary>
    private static string[] ZooKeeperShell(string[] args) => args switch
    {
        [] => ["cluster", "registry", "--help"],
        [['-', ..], ..] => ["cluster", "registry", .. args],
        _ => ["cluster", "registry", "--zookeeper", .. args],
    };

    /// <summary>A downgrade is a request for a lower level, and the broker says why it refuses that.</summary>
    private static string[] Features(string[] args)
    {
        var at = Array.FindIndex(args, arg => arg is "describe" or "upgrade" or "downgrade" or "disable");
        if (at < 0) return ["cluster", "features", .. args];
        string[] flags = [.. args[..at], .. args[(at + 1)..].Where(arg => arg != "--unsafe")];
        return args[at] switch
        {
            "describe" => ["cluster", "features", "--kafka-lines", .. flags],
            "upgrade" => ["cluster", "upgrade", .. flags],
            _ when !flags.Any(flag => flag.Split('=')[0] is "--feature" or "--metadata") =>
                ["cluster", "upgrade", .. flags, "--metadata", "0"],
            "disable" => ["cluster", "upgrade", .. flags.Select((flag, i) => i > 0 && flags[i - 1] == "--feature" ? $"{flag}=0" : flag)],
            _ => ["cluster", "upgrade", .. flags],
        };
    }

    /// <summary>kafka-metadata-quorum has its flags before the verb. It takes the id of a new voter from the file of
    /// <c>--command-config</c>.</summary>
    private static string[] QuorumOf(string[] args)
    {
        var at = Array.FindIndex(args, arg => arg is "describe" or "add-controller" or "remove-controller");
        if (at < 0) return ["cluster", .. args];
        string[] flags = [.. args[..at], .. args[(at + 1)..]];
        string[] withId = [.. flags.Where(flag => flag is not ("--controller-id" or "-i"))];
        return args[at] switch
        {
            "describe" => ["cluster", "voters", .. flags],
            "remove-controller" => ["cluster", "remove-voter", .. withId],
            _ when withId.Length < flags.Length => ["cluster", "add-voter", .. withId],
            _ => ["cluster", "add-voter", .. flags.Select(flag => flag == "--command-config" ? "--config" : flag)],
        };
    }

    /// <summary>Quotas have a command of their own: <c>configs --entity-type users --entity-name alice</c> is <c>quotas --user
    /// alice</c>.</summary>
    private static string[] QuotasOf(string[] args)
    {
        if (!args.Where((arg, i) => args[Math.Max(0, i - 1)] == "--entity-type"
            ? arg is "users" or "clients" or "ips"
            : arg is "--user" or "--client" or "--ip" or "--user-defaults" or "--client-defaults" or "--ip-defaults").Any()) return args;
        var quotas = new List<string> { "quotas" };
        var types = new Queue<string>();
        for (var i = 1; i < args.Length; i++)
        {
            if (args[i] == "--entity-type" && i + 1 < args.Length) types.Enqueue(args[++i].TrimEnd('s'));
            else if (args[i] == "--entity-name" && types.TryDequeue(out var named)) quotas.Add("--" + named);
            else if (args[i] == "--entity-default" && types.TryDequeue(out var all)) quotas.Add($"--{all}-defaults");
            else quotas.Add(args[i]);
        }
        return [.. quotas];
    }

    /// <summary>Replaces the flag by the verb, unless the command line has a verb already.</summary>
    private static string[] VerbFirst(string[] args)
    {
        if (args is ["transactions", _, ..])
        {
            var verb = Array.FindIndex(args, 1, arg => TransactionVerbs.Contains(arg));
            if (verb < 0 || args[verb - 1].StartsWith('-')) return args;
            return [args[0], args[verb] == "forceTerminateTransaction" ? "abort" : args[verb], .. args[1..verb], .. args[(verb + 1)..]];
        }
        if (args.Length < 2 || !Verbs.TryGetValue(args[0], out var verbs) || !args[1].StartsWith('-')) return args;
        var at = Array.FindIndex(args, 1, a => a.StartsWith("--", StringComparison.Ordinal) && verbs.Contains(a[2..]));
        return at < 0 ? args : [args[0], args[at][2..], .. args[1..at], .. args[(at + 1)..]];
    }
}
