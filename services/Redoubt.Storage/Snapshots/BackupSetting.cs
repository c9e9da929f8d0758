namespace Redoubt.Storage.Snapshots;

/// <summary>Whether a branch is backed up. It has its own version, so that a copy whose program drops it never outvotes it.</summary>
/// <param name="Version">Counts its changes; 0: the branch never had a backup.</param>
/// <param name="LastScript">Nothing is archived before the volume has the record of this script; empty: it has no scripts.</param>
internal sealed record BackupSetting(uint Version, bool IsOn, string LastScript)
{
    public static readonly BackupSetting Never = new(0, false, "");

    /// <summary>The setting after a request. A script that was named once stays.</summary>
    public BackupSetting Changed(bool isOn, string lastScript) =>
        isOn == IsOn ? this : new(Version + 1, isOn, LastScript.Length > 0 ? LastScript : lastScript);

    /// <summary>The newer of two. The order of joining does not matter.</summary>
    public BackupSetting Join(BackupSetting other) =>
        (other.Version, other.IsOn, string.CompareOrdinal(other.LastScript, LastScript)).CompareTo((Version, IsOn, 0)) > 0 ? other : this;
}
