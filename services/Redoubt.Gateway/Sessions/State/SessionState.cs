using System.Globalization;
using System.Text;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>
/// The value of <c>redoubt.session_state</c>, whose format pgshim's session.c describes. Each character of a string stands for one byte in
/// the server's encoding.
/// </summary>
internal sealed class SessionState
{
    public const string Parameter = "redoubt.session_state";

    /// <summary>The settings, keyed by name with its ASCII letters in lower case.</summary>
    public Dictionary<string, Setting> Settings { get; } = new(StringComparer.Ordinal);

    /// <summary>What <c>RESET</c> gives, where that is not the built-in value.</summary>
    public Dictionary<string, Setting> Defaults { get; } = new(StringComparer.Ordinal);

    /// <summary>The line that says which contents of unlogged relations the session knows.</summary>
    public string GenerationLine { get; private set; } = "";

    /// <summary>The OIDs of the database and of the role that logged in. A name may come to mean another object.</summary>
    public (string Database, string Role) Login { get; private set; }

    /// <summary>The OIDs of <c>session_user</c> and <c>current_user</c>.</summary>
    public (string Session, string Current) Roles { get; private set; }

    public List<PreparedStatement> Statements { get; } = [];

    /// <summary>The settings under which the unnamed statement was parsed.</summary>
    public ParseSettings? UnnamedSettings { get; private set; }

    /// <summary>The parameters and columns of the unnamed statement; null without one.</summary>
    public string? UnnamedShape { get; private set; }

    /// <summary>Null if the session can move.</summary>
    public Obstacle? Obstacle { get; private set; }

    /// <summary>Reads the parameter's value. One that is missing or malformed gives a state with an obstacle.</summary>
    public static SessionState Parse(byte[]? value)
    {
        var shared = new Dictionary<string, ParseSettings>(StringComparer.Ordinal);
        string[] lines = Encoding.Latin1.GetString(value ?? []).Split('\n');
        var state = new SessionState();

        // The first line is the format number. Release 0.4.0 gives a state that is too large the number 1.
        bool isKnownFormat = lines is ["2", ..] or ["1", "x size"];
        if (!isKnownFormat || !lines.Skip(1).All(line => state.Add(line, shared)))
        {
            state.Obstacle = Obstacle.NoList;
        }

        return state;
    }

    /// <summary>A value without its last line, which changes with each query of the extended protocol.</summary>
    public static ReadOnlySpan<byte> WithoutUnnamed(ReadOnlySpan<byte> value) =>
        value.LastIndexOf("\nU "u8) is >= 0 and var end ? value[..end] : value;

    /// <summary>The line that makes <c>RESET</c> give a value.</summary>
    public static string DefaultLine(string name, string value) => $"D {Escape(name)} {Escape(value)}";

    private static string Escape(string text) => string.Concat(text.Select(c => $"%{Convert.ToHexString([(byte)c])}"));

    private static string Unescape(string field)
    {
        var text = new StringBuilder(field.Length);
        for (int i = 0; i < field.Length; i++)
        {
            if (field[i] == '%' && i + 2 < field.Length
                && byte.TryParse(field.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte escaped))
            {
                text.Append((char)escaped);
                i += 2;
            }
            else
            {
                text.Append(field[i]);
            }
        }

        return text.ToString();
    }

    private static string KeyOf(string name) => string.Concat(name.Select(c => char.IsAsciiLetterUpper(c) ? (char)(c | 0x20) : c));

    private static ParseSettings? SettingsOf(string[] values, Dictionary<string, ParseSettings> shared)
    {
        if (values.Length != ParseSettings.Names.Count + 1)
        {
            return null;
        }

        string key = string.Join('\0', values);
        return shared.TryGetValue(key, out var known) ? known : shared[key] = new ParseSettings(values);
    }

    private bool Add(string line, Dictionary<string, ParseSettings> shared)
    {
        string[] fields = [.. line.Split(' ').Select(Unescape)];
        switch (fields)
        {
            case ["s", var name, var value]:
                Settings[KeyOf(name)] = new Setting(SettingOrigin.Session, value);
                return true;
            case ["d" or "f", var name, var value, .. var builtIn]:
                Settings[KeyOf(name)] = Defaults[KeyOf(name)] = new Setting((SettingOrigin)line[0], value, builtIn.FirstOrDefault());
                return true;
            case ["D" or "F", var name, var value, .. var builtIn]:
                Defaults[KeyOf(name)] = new Setting((SettingOrigin)char.ToLowerInvariant(line[0]), value, builtIn.FirstOrDefault());
                return true;
            case ["g", ..]:
                GenerationLine = line;
                return true;
            case ["U", ..]:
                UnnamedShape = line;
                return true;
            case ["i", var database, var login, var session, var current]:
                Login = (database, login);
                Roles = (session, current);
                return true;
            case ["e", var name]:
                Settings[KeyOf(name)] = new Setting(SettingOrigin.Reset, "");
                return true;
            case ["p" or "q", var name, var text, var parameters, var result, .. var settings]:
                Statements.Add(new PreparedStatement(name, line[0] == 'q', text, parameters, result, SettingsOf(settings, shared), line));
                return parameters.All(c => c is '{' or '}' or ',' || char.IsAsciiDigit(c));
            case ["u", .. var settings]:
                UnnamedSettings = SettingsOf(settings, shared);
                return true;
            case ["x", var word, .. var name]:
                Obstacle = Obstacle is { IsLasting: true } ? Obstacle : Obstacle.Named(word, name.FirstOrDefault());
                return true;
            default:
                return false;
        }
    }
}
