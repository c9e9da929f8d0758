namespace Redoubt.CommandLine;

/// <summary>
/// Related verbs that both programs have. A class in <c>Verbs/</c> declares and checks their options, and prints their results. Its
/// abstract methods are the back end: each program derives one class, which also adds what exists only on its platform.
/// </summary>
internal abstract class VerbSet
{
    public List<Listing> Listings { get; } = [];

    protected void Add(string topic, string brief, Verb verb) => Listings.Add(new Listing(topic, brief, verb));

    /// <summary>The verb with a path such as <c>branch create</c>.</summary>
    protected Verb Find(string path)
    {
        string[] words = path.Split(' ');
        var top = Listings.Single(listing => listing.Command.Name == words[0]).Command;
        return (Verb)words[1..].Aggregate(top, (parent, word) => parent.Subcommands.Single(below => below.Name == word));
    }
}
