using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Protocol;

/// <summary>Checks the counters of group 0 against its WAL: they follow every record of that group (docs/decisions/0153).</summary>
public static class Counters
{
    /// <summary>True when the counters have seen a record of group 0. Older ones would give out transaction ids again.</summary>
    /// <param name="recordEnd">End of that record. The positions of an import are no LSNs.</param>
    public static bool Cover(ControlState control, ulong recordEnd) =>
        recordEnd < VdlRecovery.FirstRecord || control.Lsn.Value >= recordEnd;

    /// <summary>True inside the import of a major upgrade: after its first item, and before the LSN of its counters.</summary>
    /// <param name="control">The counters at an LSN.</param>
    /// <param name="lsn">That LSN.</param>
    /// <param name="groupEnd">End of the last entry of group 0 there.</param>
    public static bool AreInsideUpgrade(ControlState control, PgVersion version, ulong lsn, ulong groupEnd) =>
        lsn >= VdlRecovery.FirstRecord && (control.Version == version ? control.Lsn.Value > lsn : !Cover(control, groupEnd));

    /// <summary>True for encoded counters that have not seen a record of group 0; false for none.</summary>
    /// <exception cref="WalFormatException">They are damaged.</exception>
    public static bool AreStale(ReadOnlySpan<byte> encoded, ulong recordEnd) =>
        !encoded.IsEmpty && !Cover(ControlState.Decode(encoded), recordEnd);
}
