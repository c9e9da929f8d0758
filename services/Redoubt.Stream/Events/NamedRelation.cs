using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Events;

/// <summary>A table with the name that it had at some time.</summary>
internal readonly record struct NamedRelation(uint Oid, SqlTableName Name);
