namespace Redoubt.Storage.Segments;

/// <summary>A member as segment file format 5 has it.</summary>
internal sealed record PlaceHolder(int Copy, ulong Epoch, string Id);
