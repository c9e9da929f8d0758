using System.CommandLine;

namespace Redoubt.CommandLine;

/// <summary>A command, or a group of commands, with its help. Its program adds the options that name a cluster.</summary>
internal sealed class Verb : Command
{
    /// <remarks>The example is what follows the verb on a line. The parts are its arguments, options and subcommands.</remarks>
    public Verb(string name, string summary, string example, params Symbol[] parts)
        : base(name, summary)
    {
        Examples = [example];
        With(parts);
    }

    public List<string> Examples { get; }

    /// <summary>Details that apply only on this program's platform. Help prints them after the summary.</summary>
    public string Details { get; private set; } = "";

    /// <summary>The default of <c>--timeout</c>, in a program that has that option. Null means the parent command's default.</summary>
    public string? Timeout { get; private set; }

    /// <summary>False if the verb acts on no single cluster, or names the cluster with options of its own.</summary>
    public bool NamesCluster { get; set; } = true;

    /// <summary>The headings of the options that help does not list under "Options".</summary>
    public Dictionary<Option, string> Headings { get; } = [];

    public Verb With(params Symbol[] parts)
    {
        Array.ForEach([.. parts.OfType<Argument>()], Add);
        Array.ForEach([.. parts.OfType<Option>()], Add);
        Array.ForEach([.. parts.OfType<Command>()], Add);
        return this;
    }

    public Verb Under(string heading, params Option[] options)
    {
        Array.ForEach(options, option => Headings[option] = heading);
        return With(options);
    }

    public Verb Explain(string details, string? timeout = null)
    {
        Details = details;
        Timeout = timeout;
        return this;
    }

    public Verb Runs<TCall>(Func<TCall, Task<int>> run)
        where TCall : Call
    {
        SetAction(async (parsed, cancellation) =>
        {
            await using var call = this.Program().Begin(parsed, cancellation);
            return await run((TCall)call);
        });
        return this;
    }

    public Verb Runs<TCall>(Func<TCall, Task> run)
        where TCall : Call => Runs<TCall>(async call =>
        {
            await run(call);
            return 0;
        });
}
