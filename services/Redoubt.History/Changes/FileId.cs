namespace Redoubt.History.Changes;

/// <summary>A relation's file within a database (<c>RelFileLocator</c>).</summary>
/// <param name="Tablespace">Its OID; never 0, which in <c>pg_class</c> means the database's own.</param>
/// <param name="Number">What <c>pg_relation_filenode</c> returns.</param>
internal readonly record struct FileId(uint Tablespace, uint Number);
