namespace Redoubt.Local.Children;

/// <summary>A file that a supervisor holds open while it lives.</summary>
internal static class LockFile
{
    public static bool IsHeld(string file)
    {
        try
        {
            using var held = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
            return false;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }
}
