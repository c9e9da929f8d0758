using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Redoubt.Processes;

namespace Redoubt.History.Recovery;

/// <summary>Writes a <see cref="RecoveryReport"/> for people, or as JSON.</summary>
internal static class RecoveryOutput
{
    /// <summary>Definitions are indented, and keep their line breaks. Other control characters are escaped.</summary>
    public static string Text(RecoveryReport report, string database)
    {
        var text = new StringBuilder();
        string rows = Plural.Of(report.Rows, "row"), renamed = report.Source == report.Table ? "" : $" as {report.Table}";
        Line(report.ReplacedRows is { } replaced
            ? $"Replaced the {Plural.Of(replaced, "row")} of {report.Table} in database {database} with {rows}."
            : $"Recovered {report.Source}{renamed} in database {database} with {rows}.");
        foreach (string sentence in report.Notes.Prepend(report.WayBack).OfType<string>())
        {
            Line(sentence);
        }

        Section("Also recreated, because the table needs them:", [.. report.Recreated.Select(name => new Leftover(name, null))]);
        Section("Left out:", report.LeftOut);
        Section("These depended on the table and are gone, as after a DROP with CASCADE. They were not recovered:", report.Dependents);
        return text.ToString();

        void Line(string line) =>
            text.AppendJoin("", line.Select(c => c == '\n' ? "\\n" : char.IsControl(c) && c != '\t' ? $"\\x{(int)c:x2}" : $"{c}"))
                .Append('\n');

        void Section(string title, List<Leftover> items)
        {
            if (items.Count > 0)
            {
                text.Append('\n');
                Line(title);
            }

            foreach (var item in items)
            {
                Line(item.Reason is null ? $"  {item.Name}" : $"  {item.Name}: {item.Reason}");
                foreach (string line in item.Sql?.Split('\n') ?? [])
                {
                    Line($"    {line}");
                }
            }
        }
    }

    /// <summary>One document, with a line break after it.</summary>
    public static byte[] Json(RecoveryReport report, string database, string lsn)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            json.WriteString("database", database);
            json.WriteString("lsn", lsn);
            json.WriteString("source", report.Source);
            json.WriteString("table", report.Table);
            json.WriteNumber("rows", report.Rows);
            if (report.ReplacedRows is { } replaced)
            {
                json.WriteNumber("replacedRows", replaced);
            }

            Write(json, "recreated", report.Recreated);
            Write(json, "leftOut", report.LeftOut);
            Write(json, "dependents", report.Dependents);
            Write(json, "notes", [.. report.Notes.Prepend(report.WayBack).OfType<string>()]);
            json.WriteEndObject();
        }

        bytes.WriteByte((byte)'\n');
        return bytes.ToArray();
    }

    private static void Write(Utf8JsonWriter json, string name, List<string> texts)
    {
        json.WriteStartArray(name);
        texts.ForEach(json.WriteStringValue);
        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, string name, List<Leftover> items)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            json.WriteString("object", item.Name);
            json.WriteString("sql", item.Sql);
            if (item.Reason is not null)
            {
                json.WriteString("reason", item.Reason);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
