using System.CommandLine;
using Redoubt.CommandLine;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>One verb of <c>kubectl redoubt</c>: its syntax, its help, and what it does.</summary>
internal abstract class Verb
{
    public abstract string Name { get; }

    /// <summary>The first sentences of its help. Only a verb that the local command line lacks has its own.</summary>
    public virtual string Summary => SharedVerbs.Summary(Name);

    /// <summary>What the verb's own help says after the summary.</summary>
    public abstract string Details { get; }

    /// <summary>Command lines, without the program's name.</summary>
    public abstract IReadOnlyList<string> Examples { get; }

    public virtual IReadOnlyList<Option> OwnOptions => [.. Actions.SelectMany(action => action.Options).Distinct()];

    /// <summary>The words of which one stands in the place of NAME; none: it is a cluster's name.</summary>
    public virtual IReadOnlyList<VerbAction> Actions => [];

    /// <summary>The action when a cluster's name stands first, or nothing; null: an action must be written.</summary>
    public virtual VerbAction? DefaultAction => null;

    /// <summary>Plural of the kind whose object the word after an action names.</summary>
    public virtual string ActionKind => "";

    /// <summary>Placeholder of the word after NAME; null: there is none.</summary>
    public virtual string? SecondWord => null;

    /// <summary>Its words in the usage line; null: they follow from the members above.</summary>
    public virtual string? Syntax => null;

    /// <summary>More words than these are wrong usage.</summary>
    public virtual int MostWords => 2;

    /// <summary>Whether what follows <c>--</c> goes to another program.</summary>
    public virtual bool PassesArguments => false;

    public virtual TimeSpan DefaultTimeout => TimeSpan.FromMinutes(1);

    /// <summary>What its help says of an option, which other verbs may share.</summary>
    public virtual string Describe(Option option) => option.Description ?? "";

    /// <summary>Whether a word that it would ignore is refused: the user may mean other data than the verb changes.</summary>
    public virtual bool IsStrict(string? action) =>
        Name is "undo" or "recover" or "export" || action is not (null or "list" or "status" or "check" or "verify" or "create");

    public VerbAction? FindAction(string? word) => Actions.FirstOrDefault(action => action.Name == word);

    /// <returns>The exit status.</returns>
    public abstract Task<int> RunAsync(Invocation invocation);
}
