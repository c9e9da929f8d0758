using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Protocol;

/// <summary>Converts a <see cref="RelFileLocator"/> to and from its protocol message.</summary>
public static class RelationFiles
{
    public static RelationFile ToMessage(this RelFileLocator file) => new() { Spc = file.SpcOid, Db = file.DbOid, Rel = file.RelNumber };

    public static RelFileLocator ToLocator(this RelationFile file) => new(file.Spc, file.Db, file.Rel);
}
