using System.Text;

namespace Redoubt.Shared;

/// <summary>A build of PostgreSQL that really lacks a symbol.</summary>
internal static class AlteredPostgres
{
    /// <summary>Makes an installation in a folder, whose server exports each of these symbols under another name.</summary>
    /// <returns>Its folder of programs.</returns>
    public static string Without(string bin, string folder, params string[] symbols)
    {
        string copy = Directory.CreateDirectory(Path.Combine(folder, "bin")).FullName;
        Link(Path.GetDirectoryName(bin)!, folder, except: "bin");
        Link(bin, copy, except: "postgres");
        byte[] program = File.ReadAllBytes(Path.Combine(bin, "postgres"));
        foreach (string symbol in symbols)
        {
            // The dynamic symbols' names come first in the file. The program's own calls do not use them.
            int at = program.AsSpan().IndexOf(Encoding.ASCII.GetBytes($"\0{symbol}\0"));
            Assert.True(at > 0, $"{symbol} is not in the program");
            program[at + 1] = (byte)'?';
        }

        File.WriteAllBytes(Path.Combine(copy, "postgres"), program);
        File.SetUnixFileMode(Path.Combine(copy, "postgres"), (UnixFileMode)0b111_101_101);
        return copy;
    }

    private static void Link(string from, string to, string except)
    {
        foreach (string entry in Directory.EnumerateFileSystemEntries(from).Where(e => Path.GetFileName(e) != except))
        {
            File.CreateSymbolicLink(Path.Combine(to, Path.GetFileName(entry)), entry);
        }
    }
}
