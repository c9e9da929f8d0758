namespace Redoubt.Control.Postgres;

/// <summary>The parameter in which a compute has the id of its volume, so that a script can tell where it runs.</summary>
internal static class VolumeParameter
{
    /// <summary>For <c>current_setting</c>.</summary>
    public const string Name = "redoubt.volume";
}
