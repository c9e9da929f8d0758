using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Commands;

/// <summary><c>./redoubt verify redo</c>: redo against PostgreSQL's own images of every page.</summary>
internal static class VerifyRedoCommand
{
    public static Command Create()
    {
        var postgres = new Option<int>("--postgres") { Description = "PostgreSQL major version: 17, 18 or 19.", DefaultValueFactory = _ => 17 };
        var workload = new Option<FileInfo[]>("--workload")
        {
            Description = "SQL file to run with psql in the database verify. Repeat the option to run several in order (default: the built-in workloads).",
        };
        var dump = new Option<DirectoryInfo?>("--dump") { Description = "Directory for mismatched pages: before redo, after redo, and PostgreSQL's version." };
        var output = SharedOptions.Output();
        var command = new Command(
            "redo", "Replay the WAL of a stock PostgreSQL and compare every page with PostgreSQL's own.\n\nExample: ./redoubt verify redo --postgres 18 --workload my.sql")
        {
            postgres, workload, dump, output,
        };
        postgres.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out int major) && !PostgresBinaries.SupportedMajors.Contains(major))
            {
                result.AddError("--postgres takes 17, 18 or 19.");
            }
        });
        command.SetAction((parsed, cancellation) => RedoCheck.RunAsync(
            parsed.GetValue(postgres), parsed.GetValue(workload) ?? [], parsed.GetValue(dump), parsed.GetValue(output) == "json", cancellation));
        return command;
    }
}
