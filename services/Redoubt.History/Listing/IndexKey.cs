namespace Redoubt.History.Listing;

/// <summary>The leading columns of a catalog's index: a name, if the index begins with one, and then OIDs.</summary>
internal readonly record struct IndexKey(byte[]? Name, params uint[] Oids);
