using System.Text;
using Redoubt.Control.Branches;
using Redoubt.History.Schemas;

namespace Redoubt.History.Diff;

/// <summary>Runs each statement on the rehearsal copy, and writes it into the script. Each write must be whole statements.</summary>
internal sealed class RehearsedWriter(TextWriter script, Rehearsal copy, CancellationToken cancellation) : TextWriter
{
    public override Encoding Encoding => script.Encoding;

    public override void Write(char value) => throw new NotSupportedException("Only whole statements can be rehearsed.");

    public override Task WriteAsync(string? value) => WriteAsync(value.AsMemory(), cancellation);

    public override async Task WriteAsync(ReadOnlyMemory<char> buffer, CancellationToken cancellationToken = default)
    {
        foreach (string statement in ScriptText.SplitDump(buffer.ToString()))
        {
            await copy.ExecuteAsync(statement, cancellation);
        }

        await script.WriteAsync(buffer, cancellationToken);
    }
}
