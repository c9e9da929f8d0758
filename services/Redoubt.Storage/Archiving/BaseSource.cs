using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Archiving;

/// <summary>The parts of a segment that a base backup reads.</summary>
/// <param name="Rows">Everything but the relation pages.</param>
/// <param name="Size">Bytes of the page store, and rows that the applier has written to it.</param>
internal sealed record BaseSource(IPinnedPages Rows, IBasePages Pages, Func<ChangeMarks> Marks, Func<(long Bytes, long RowsWritten)> Size);
