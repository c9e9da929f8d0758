namespace Redoubt.WebConsole.Server;

/// <summary>Keeps the first bytes that are written, and drops the rest.</summary>
/// <param name="onFull">Called when it first drops some.</param>
internal sealed class BoundedBuffer(int most, Action onFull) : MemoryStream
{
    public bool IsCut { get; private set; }

    /// <summary>In a class that derives from <see cref="MemoryStream"/>, every other write of several bytes ends here.</summary>
    public override void Write(byte[] buffer, int offset, int count)
    {
        int kept = Math.Min(count, most - (int)Length);
        base.Write(buffer, offset, kept);
        if (kept < count && !IsCut)
        {
            IsCut = true;
            onFull();
        }
    }
}
