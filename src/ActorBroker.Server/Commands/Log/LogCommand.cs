using System.CommandLine;
using ActorBroker.Server.Commands.Dumping;
using ActorBroker.Server.Commands.Verifying;

namespace ActorBroker.Server.Commands;

/// <summary><c>log dump</c>, like kafka-dump-log. Reads files and needs no broker.</summary>
internal static class LogCommand
{
    public static Command Create(CommandIo io) => new("log", "Inspect partition logs and handle data loss")
    {
        Dump(io),
        LogVerify.Create(io),
        LogAcceptLoss.Create(io),
        LogExportQuarantine.Create(io),
        LogDowngrade.Create(io),
    };

    private static Command Dump(CommandIo io)
    {
        var command = new Verb("dump", "Dump the contents of a partition's files");
        var files = command.Argument<string[]>(
            "FILE", "Files that end in .log, .frames, .aborts or .producers, or a manifest", arity: ArgumentArity.ZeroOrMore);
        var filesFlag = command.Flag<string?>("--files", "Comma-separated list of files, as an alternative to the FILE argument");
        var deep = command.Switch("--deep-iteration", "Show the individual records in each batch");
        var data = command.Switch("--print-data-log", "Include keys and values");
        var offsets = command.Switch("--offsets-decoder", "Decode __consumer_offsets keys and values");
        var json = command.Switch("--json", "Write a line of JSON for each batch, record or entry");
        return command.Runs(() =>
        {
            var listed = filesFlag.Value?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];
            string[] all = [.. files.Value, .. listed];
            if (all.Length == 0) throw new UsageException("Specify the files to dump");
            var buffered = new BufferedStream(io.Out, 64 << 10);
            var output = new Output(io with { Out = buffered }, json.Value);
            var options = new DumpOptions(
                Records: deep.Value || data.Value || offsets.Value,
                Data: data.Value || offsets.Value,
                DecodeOffsets: offsets.Value);
            var isSound = true;
            try
            {
                foreach (var file in all) isSound &= DumpFile(output, file, options);
            }
            finally
            {
                buffered.Flush(); // If a file can't be read, the user still gets the output of the earlier files.
            }
            return isSound ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private static bool DumpFile(Output output, string file, DumpOptions options)
    {
        if (Directory.Exists(file))
            throw new UsageException($"'{file}' is a directory. Specify the files inside it, such as {Path.Join(file, "*.log")}");
        if (!File.Exists(file)) throw new UsageException($"{file}: no such file");
        if (!output.IsJson) output.Line($"Dumping {file}");
        try
        {
            return Path.GetExtension(file) switch
            {
                ".log" => new BatchPrinter(output, options).Write(file),
                ".frames" => new EntryPrinter(output).WriteFrames(file),
                ".aborts" => new EntryPrinter(output).WriteAborts(file),
                ".producers" => new EntryPrinter(output).WriteProducers(file),
                _ when Path.GetFileName(file) is "manifest.1" or "manifest.2" => new EntryPrinter(output).WriteManifest(file),
                var other => throw new UsageException(
                    $"{file}: unsupported file type '{other}'. Expected .log, .frames, .aborts, .producers or a manifest"),
            };
        }
        catch (ArgumentException e)
        {
            throw new UsageException(e.Message); // The file's name is not an offset, or its directory's not a partition.
        }
    }
}
