using Redoubt.Control.Imports;

namespace Redoubt.Local.Requests;

/// <summary>The supervisor's answer to an <see cref="ImportRequest"/>.</summary>
/// <param name="Status">Null: there never was an import or export.</param>
/// <param name="Order">Null: none is in force.</param>
/// <param name="IsReported">Whether the primary reports on that order now.</param>
internal sealed record ImportAnswer(ImportStatus? Status, ImportOrder? Order, bool IsReported);
