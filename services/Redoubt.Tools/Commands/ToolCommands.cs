using System.CommandLine;

namespace Redoubt.Tools.Commands;

/// <summary>The commands that this program adds to the command tree of <c>redoubt</c>.</summary>
internal static class ToolCommands
{
    public static Command Create(string name) => name switch
    {
        "bench" => BenchCommand.Create(),
        "pack" => PackCommand.Create(),
        "redo" => VerifyRedoCommand.Create(),
        "simulate" => SimulateCommand.Create(),
        "test" => TestCommand.Create(),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "The tools have no such command."),
    };
}
