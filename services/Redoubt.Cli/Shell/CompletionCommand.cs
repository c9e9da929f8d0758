using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Shell;

/// <summary>
/// <c>./redoubt completion</c>. The script holds the command tree and reads cluster names from the disk, so completing never runs
/// this program, whose launcher may build first. One POSIX function finds the candidates for all three shells.
/// </summary>
internal static class CompletionCommand
{
    private static readonly string[] PathOptions = ["--dir", "--as-dir", "--file", "--archive-key", "--workload", "--dump", "--out"];

    public static Command Create()
    {
        var shell = new Argument<string>("SHELL") { Description = "Shell to generate the script for." };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        var command = new Command(
            "completion",
            "Print a shell completion script for commands, options and cluster names.\n\n"
            + "Example: ./redoubt completion bash > ~/.local/share/bash-completion/completions/redoubt")
        {
            shell,
        };
        command.SetAction(parsed =>
        {
            string candidates = Candidates(parsed.RootCommandResult.Command);
            Console.WriteLine(parsed.GetValue(shell) switch
            {
                "bash" => Bash(candidates),
                "zsh" => Zsh(candidates),
                _ => Fish(candidates),
            });
        });
        return command;
    }

    private static string Bash(string candidates) => $$"""
        {{candidates}}
        _redoubt() {
          local words
          COMPREPLY=()
          if words=$(_redoubt_candidates "${COMP_WORDS[@]:1:COMP_CWORD-1}"); then
            mapfile -t COMPREPLY < <(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]#=}")
          else
            compopt -o default 2>/dev/null
          fi
        }
        complete -F _redoubt redoubt ./redoubt
        """;

    private static string Zsh(string candidates) => $$"""
        #compdef redoubt
        {{candidates}}
        _redoubt() {
          local found
          if found=$(_redoubt_candidates "${(@)words[2,CURRENT-1]}"); then compadd -- ${=found}; else _files; fi
        }
        if [ "${funcstack[1]}" = _redoubt ]; then _redoubt "$@"; else compdef _redoubt redoubt; fi
        """;

    private static string Fish(string candidates) => $$"""
        function __redoubt_complete
          set -l script '{{candidates.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", @"\'", StringComparison.Ordinal)}}
        _redoubt_candidates "$@"'
          if set -l found (sh -c $script sh (commandline -opc)[2..])
            string split -n ' ' -- $found
          else
            __fish_complete_path (commandline -ct)
          end
        end
        complete -c redoubt -f -a '(__redoubt_complete)'
        """;

    /// <summary>Generates the shell function that prints the words that may follow its arguments. It fails if a path follows.</summary>
    private static string Candidates(Command root)
    {
        var commands = root.Walk().Select(command => (At: string.Concat(command.Words().Select(w => $" {w}")), Command: command)).ToList();
        var values =
            from node in commands
            from option in node.Command.Options
            where option.Arity.MinimumNumberOfValues > 0
            let patterns = option.Names().Select(name => Quote($"{node.At} {name}"))
            select $"    {string.Join('|', patterns)}) {ValuesOf(option)}; return ;;";

        // In the script, $at is the subcommand typed so far, such as " branch create", and $last is the previous word.
        return $$"""
            _redoubt_clusters() {
              redoubt_home={{Quote(RepositoryLayout.Home)}}
              find -L "${REDOUBT_HOME:-$redoubt_home}" -mindepth 2 -maxdepth 2 -name cluster.json 2>/dev/null |
                sed -n 's|.*/\([a-z0-9-]*\)/cluster.json$|\1|p'
            }
            _redoubt_candidates() {
              at='' last=''
              for word in "$@"; do
                case "$at $word" in
                  {{string.Join('|', commands.Skip(1).Select(node => Quote(node.At)))}}) at="$at $word" ;;
                  *' --') return 1 ;;
                esac
                [ "$word" = '=' ] || last=$word
              done
              case "$at $last" in
            {{string.Join('\n', values)}}
              esac
              case "$at" in
            {{string.Join('\n', commands.Select(node => $"    {Quote(node.At)}) {Echo(WordsOf(node.Command))} ;;"))}}
              esac
            }
            """;
    }

    private static string ValuesOf(Option option) => option.Name switch
    {
        "--name" => "_redoubt_clusters",
        _ when PathOptions.Contains(option.Name) => "false",
        _ => Echo(option.Choices()),
    };

    private static IEnumerable<string> WordsOf(Command command) => command.Offered()
        .Concat(command.Arguments.SelectMany(argument => argument.Choices())).Concat(command.OptionNames()).Append("--help").Distinct();

    private static string Echo(IEnumerable<string> words) => $"echo {Quote(string.Join(' ', words))}";

    private static string Quote(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
