namespace Redoubt.Storage.Tenants;

/// <summary>The lifecycle of a <see cref="Tenant"/>. It only moves forward, and only an open tenant serves.</summary>
internal enum TenantState
{
    Opening,

    /// <summary>Its segments are being made from a snapshot or an archive.</summary>
    Restoring,

    Open,

    /// <summary>Its folder or its restore source cannot be used. To try again, remove it and add it.</summary>
    Broken,

    Closed,
}
