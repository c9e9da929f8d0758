using System.Globalization;

namespace Redoubt.Archive;

/// <summary>A piece of a group's log in an archive. Its name says all of this, so that a listing is enough to follow the log: names are in the order of
/// <paramref name="To"/>. Two copies that write at the same time cut the log into other pieces; both are true, and overlap.</summary>
/// <param name="Group">Protection group.</param>
/// <param name="From">End of the group's entry before the first one here.</param>
/// <param name="To">End of the last entry here.</param>
/// <param name="At">Volume LSN at which the group is complete with it; below <paramref name="To"/> when it ends inside a long record: the end of the one before.</param>
/// <param name="Time">Newest end of a transaction up to here (<c>TimestampTz</c>); of group 0 only.</param>
public readonly record struct LogObject(int Group, ulong From, ulong To, ulong At, long Time)
{
    private const int FieldLength = 16;

    /// <summary>Before the names of all of a group's pieces.</summary>
    public static string Folder(int group) => string.Create(CultureInfo.InvariantCulture, $"log/{group}/");

    /// <summary>Comes before the names of all pieces that end at or after a position.</summary>
    public static string Before(int group, ulong to) => Folder(group) + to.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>End of the last whole record.</summary>
    public ulong RecordEnd => Math.Min(To, At);

    /// <summary>The object's name.</summary>
    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Folder(Group)}{To:x16}-{From:x16}-{At:x16}-{Time:x16}");

    /// <summary>Whether this is another object that has all of a piece's log, and is complete at least as far.</summary>
    public bool Covers(LogObject piece) => this != piece && From <= piece.From && To >= piece.To && At >= piece.At;

    /// <summary>Reads a name; false: it is none of these.</summary>
    public static bool TryParse(string name, out LogObject piece)
    {
        piece = default;
        string[] parts = name.Split('/');
        if (parts.Length != 3 || parts[0] != "log" || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int group))
        {
            return false;
        }

        string[] fields = parts[2].Split('-');
        var numbers = new ulong[4];
        for (int i = 0; i < numbers.Length; i++)
        {
            if (fields.Length != numbers.Length || fields[i].Length != FieldLength || !ulong.TryParse(fields[i], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out numbers[i]))
            {
                return false;
            }
        }

        piece = new LogObject(group, numbers[1], numbers[0], numbers[2], (long)numbers[3]);
        return piece.From <= piece.To;
    }
}
