using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Archiving;

/// <summary>What a segment gives to its base backups.</summary>
/// <param name="Rows">Everything but the relation pages.</param>
/// <param name="Pages">The relation pages.</param>
/// <param name="Size">Bytes of the page store, and rows that the applier has written to it.</param>
internal sealed record BaseSource(IPinnedPages Rows, IBasePages Pages, Func<ChangeMarks> Marks, Func<(long Bytes, long RowsWritten)> Size);
