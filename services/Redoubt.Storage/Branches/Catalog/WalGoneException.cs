namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Neither a copy that answers nor the archive has WAL that lies between a pin and a branch's beginning.</summary>
internal sealed class WalGoneException(string message) : Exception(message);
