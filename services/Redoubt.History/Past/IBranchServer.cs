namespace Redoubt.History.Past;

/// <summary>A private PostgreSQL on a temporary branch. Disposing ends it and deletes its files.</summary>
internal interface IBranchServer : IAsyncDisposable
{
    /// <summary>An Npgsql connection string, for a superuser and a database that takes connections.</summary>
    string ConnectionString { get; }
}
