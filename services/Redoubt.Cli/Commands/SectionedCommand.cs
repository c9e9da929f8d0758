using System.CommandLine;

namespace Redoubt.Cli.Commands;

/// <summary>A command with so many options that its help lists them under headings.</summary>
internal sealed class SectionedCommand(string name, string description) : Command(name, description)
{
    public Dictionary<Option, string> Headings { get; } = [];

    public void Add(string heading, params Option[] options)
    {
        foreach (var option in options)
        {
            Options.Add(option);
            Headings[option] = heading;
        }
    }
}
