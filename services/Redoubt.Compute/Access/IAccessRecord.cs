namespace Redoubt.Compute.Access;

/// <summary>A record that <see cref="AccessJson"/> reads.</summary>
internal interface IAccessRecord
{
    int Format { get; }
}
