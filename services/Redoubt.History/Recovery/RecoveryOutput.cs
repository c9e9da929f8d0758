using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Redoubt.Control.History;
using Redoubt.Processes;

namespace Redoubt.History.Recovery;

/// <summary>Writes a <see cref="RecoveryReport"/> as text or as JSON.</summary>
internal static class RecoveryOutput
{
    /// <summary>Definitions are indented, and keep their line breaks. Other control characters are escaped.</summary>
    public static string Text(RecoveryReport report, string database)
    {
        var text = new StringBuilder();
        if (report.Scope != RecoveryScope.Table)
        {
            string name = Renamed(report.Source, report.Target);
            Line($"Recovered {(report.Scope == RecoveryScope.Schema ? $"schema {name} in database {database}" : $"database {name}")} "
                + $"with {Plural.Of(report.Tables.Count, "table")} and {Plural.Of(report.Rows, "row")}.");
        }

        foreach (var table in report.Tables.Where(table => report.Scope == RecoveryScope.Table || table.ReplacedRows is not null))
        {
            string rows = Plural.Of(table.Rows, "row");
            Line(table.ReplacedRows is { } replaced
                ? $"Replaced the {Plural.Of(replaced, "row")} of {table.Table} in database {database} with {rows}."
                : $"Recovered {Renamed(table.Source, table.Table)} in database {database} with {rows}.");
        }

        foreach (string sentence in report.Notes.Prepend(report.WayBack).OfType<string>().Distinct())
        {
            Line(sentence);
        }

        Section("Also recreated:", [.. report.Recreated.Select(name => new Leftover(name, null))]);
        Section("Left out:", report.LeftOut);
        Section("These are gone too, as after a DROP with CASCADE. They were not recovered:", report.Dependents);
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
            if (report is { Scope: RecoveryScope.Table, Source.Length: > 0 })
            {
                Write(json, report.Tables.First(table => table.Source == report.Source));
            }
            else
            {
                WriteTables(json, report);
            }

            json.WriteStrings("recreated", report.Recreated);
            json.WriteObjects("leftOut", report.LeftOut, item => Write(json, item));
            json.WriteObjects("dependents", report.Dependents, item => Write(json, item));
            json.WriteStrings("notes", report.Notes.Prepend(report.WayBack).OfType<string>().Distinct());
            json.WriteEndObject();
        }

        bytes.WriteByte((byte)'\n');
        return bytes.ToArray();
    }

    private static string Renamed(string source, string target) => source == target ? source : $"{source} as {target}";

    private static void WriteTables(Utf8JsonWriter json, RecoveryReport report)
    {
        if (report.Scope != RecoveryScope.Table)
        {
            json.WriteString("source", report.Source);
        }

        if (report.Scope == RecoveryScope.Schema)
        {
            json.WriteString("schema", report.Target);
        }

        json.WriteNumber("rows", report.Rows);
        json.WriteObjects("tables", report.Tables, table => Write(json, table));
    }

    private static void Write(Utf8JsonWriter json, RecoveredTable table)
    {
        json.WriteString("source", table.Source);
        json.WriteString("table", table.Table);
        json.WriteNumber("rows", table.Rows);
        if (table.ReplacedRows is { } replaced)
        {
            json.WriteNumber("replacedRows", replaced);
        }
    }

    private static void Write(Utf8JsonWriter json, Leftover item)
    {
        json.WriteString("object", item.Name);
        json.WriteString("sql", item.Sql);
        if (item.Reason is not null)
        {
            json.WriteString("reason", item.Reason);
        }
    }
}
