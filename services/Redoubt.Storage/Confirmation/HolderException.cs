namespace Redoubt.Storage.Confirmation;

/// <summary>A holder does not confirm a base backup.</summary>
internal sealed class HolderException(IHolder holder, string what, bool differs) : Exception($"{holder.Name} {what}")
{
    public IHolder Holder => holder;

    /// <summary>False: it does not answer.</summary>
    public bool Differs => differs;
}
