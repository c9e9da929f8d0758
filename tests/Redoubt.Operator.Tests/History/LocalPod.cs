namespace Redoubt.Operator.Tests.History;

/// <summary>
/// The real <c>images/history.sh</c> in a folder, for an API server without kubelets. A script stands for the command, and a
/// <c>kubectl</c> runs <c>exec</c> here.
/// </summary>
internal sealed class LocalPod
{
    /// <param name="folder">Where the scripts and their files are.</param>
    /// <param name="kubectl">Does all but <c>exec</c>.</param>
    public LocalPod(string folder, string kubectl)
    {
        Folder = folder;
        File.Copy(Repository.PathOf("images", "history.sh"), PathOf("history.sh"));
        Write("kubectl", $$"""
            case " $* " in *" exec "*)
              while [ "$1" != -- ]; do shift; done
              [ "$3" != load ] || exec "${0%/*}/storage" "$3" "$4"
              exec "${0%/*}/connection" "${0%/*}/history.sh" "$3" "${0%/*}" "$5" ;;
            esac
            exec '{{kubectl}}' "$@"
            """);
        Connection("""exec "$@" """);
    }

    public string Folder { get; }

    public string PathOf(string file) => Path.Combine(Folder, file);

    /// <summary>What the command does after it has put its request into the file <c>request</c>.</summary>
    public void Command(string script) =>
        Write("agent.sh", $$"""cd "${0%/*}" && IFS= read -r request && printf %s "$request" >request{{"\n"}}{{script}}""");

    /// <summary>What <c>Redoubt.Storage load QUERY</c> does in any storage pod.</summary>
    public void Storage(string script) => Write("storage", $$"""cd "${0%/*}"{{"\n"}}{{script}}""");

    /// <summary>What stands between the plugin and <c>history.sh</c>, which its arguments run.</summary>
    public void Connection(string script) => Write("connection", script);

    private void Write(string name, string script)
    {
        File.WriteAllText(PathOf(name), $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(PathOf(name), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
