namespace Redoubt.Control.Restores;

/// <summary>A volume of an <see cref="EarlierArchive"/>.</summary>
/// <param name="Facts">What helps the user to recognize it.</param>
internal sealed record EarlierVolume(string Id, string Facts);
