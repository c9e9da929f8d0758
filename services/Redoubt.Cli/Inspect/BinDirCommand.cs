using System.CommandLine;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Inspect;

/// <summary><c>./redoubt bindir</c>: prints the folder of PostgreSQL's programs.</summary>
internal static class BinDirCommand
{
    public static Command Create()
    {
        var postgres = new Option<int>("--postgres") { Description = "PostgreSQL major version: 17 to 19.", DefaultValueFactory = _ => 17 };
        var command = new Command(
            "bindir",
            "Print the directory of PostgreSQL's programs, such as pg_dump. Downloads PostgreSQL if it is not installed.\n\n"
            + "Example: ./redoubt bindir --postgres 18")
        {
            postgres,
        };
        command.SetAction(async (parsed, cancellation) =>
            Console.WriteLine(await PostgresBinaries.EnsureAsync(parsed.GetValue(postgres), Console.Error.WriteLine, cancellation)));
        return command;
    }
}
