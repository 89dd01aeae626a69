using System.CommandLine;

namespace ActorBroker.Server.Commands;

/// <summary><c>completion</c> prints the lines that let a shell complete command lines with the Tab key. The words come from the directive
/// <c>[suggest]</c> of System.CommandLine.</summary>
internal static class CompletionCommand
{
    private static readonly Dictionary<string, string> Scripts = new()
    {
        ["bash"] = """
            _actorbroker() {
                local IFS=$'\n'
                COMPREPLY=($(compgen -W "$(actorbroker "[suggest:$COMP_POINT]" "$COMP_LINE" 2> /dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
            }
            complete -o default -F _actorbroker actorbroker
            """,
        ["zsh"] = """
            _actorbroker() {
                local line="${words[1,CURRENT]}"
                compadd -- ${(f)"$(actorbroker "[suggest:${#line}]" "$line" 2> /dev/null)"} || _files
            }
            compdef _actorbroker actorbroker
            """,
        ["fish"] = """
            function __actorbroker
                set -l found (actorbroker "[suggest:"(commandline -C)"]" (commandline -cp) 2> /dev/null)
                string length -q -- $found; and printf '%s\n' $found; or __fish_complete_path (commandline -ct)
            end
            complete -c actorbroker -f -a '(__actorbroker)'
            """,
    };

    public static Command Create(CommandIo io)
    {
        var command = new Verb("completion", "Print a shell completion script");
        var shell = command.Argument<string>("SHELL", "bash, zsh or fish");
        shell.AcceptOnlyFromAmong([.. Scripts.Keys]);
        return command.Runs(() =>
        {
            var output = new Output(io, json: false);
            foreach (var line in Scripts[shell.Value].ReplaceLineEndings("\n").Split('\n')) output.Line(line);
            return ExitCode.Ok;
        });
    }
}
