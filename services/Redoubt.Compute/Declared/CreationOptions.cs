using Redoubt.Compute.Access;
using Redoubt.Control.Postgres;
using Redoubt.Postgres;

namespace Redoubt.Compute.Declared;

/// <summary>The template, encoding and locale of a declared database, which only <c>CREATE DATABASE</c> can set.</summary>
internal sealed class CreationOptions(DeclarationPass pass, DeclaredObjects.Database database)
{
    private const string Provider = "CASE datlocprovider WHEN 'c' THEN 'libc' WHEN 'i' THEN 'icu' ELSE 'builtin' END";

    /// <summary><c>LOCALE</c> is the default of the more specific options, so it shows in a column that none of them sets.</summary>
    private string LocaleColumn => database switch
    {
        { LocaleCollate: null } => "datcollate",
        { LocaleCType: null } => "datctype",
        _ => "datlocale",
    };

    /// <summary>The options, each after a space.</summary>
    public string ToSql()
    {
        string options = string.Concat(Given().Select(option => $" {option.Keyword} {Quote.Escaped(option.Value!)}"));

        // PostgreSQL copies only template0 into another encoding or locale.
        string? template = database.Template ?? (options.Length > 0 ? "template0" : null);
        return template is null ? options : $" TEMPLATE {Quote.Name(template)}{options}";
    }

    /// <summary>Notes the options of a new database, because the catalog may spell them differently.</summary>
    public void Record()
    {
        foreach (var option in Given())
        {
            pass.Applied.Set(FactOf(option), option.Value!);
        }
    }

    /// <summary>Reports each option that an existing database does not have.</summary>
    public async Task CheckAsync()
    {
        foreach (var option in Given().Where(option => pass.Applied.ValueOf(FactOf(option)) != option.Value))
        {
            string current = await pass.ReadAsync($"SELECT ({option.Column})::text {DeclaredDatabases.Row}", database.Name) ?? "";
            if (!string.Equals(WithoutSeparators(current), WithoutSeparators(option.Value!), StringComparison.OrdinalIgnoreCase))
            {
                pass.Refuse(
                    DeclaredDatabases.Describe(database.Name),
                    $"it has {option.Field} '{current}', which cannot change; write that or remove the field, or declare a new database");
            }
        }
    }

    /// <summary>PostgreSQL takes UTF-8 for UTF8, and de_DE for de-DE.</summary>
    private static string WithoutSeparators(string name) => string.Concat(name.Where(c => c is not ('-' or '_')));

    private Fact FactOf(Option option) => new(Fact.DatabaseAttribute, database.Name, option.Field);

    private IEnumerable<Option> Given()
    {
        Option[] all =
        [
            new("encoding", database.Encoding, "ENCODING", "pg_catalog.pg_encoding_to_char(encoding)"),
            new("locale", database.Locale, "LOCALE", LocaleColumn),
            new("localeProvider", database.LocaleProvider, "LOCALE_PROVIDER", Provider),
            new("localeCollate", database.LocaleCollate, "LC_COLLATE", "datcollate"),
            new("localeCType", database.LocaleCType, "LC_CTYPE", "datctype"),
            new("icuLocale", database.IcuLocale, "ICU_LOCALE", "datlocale"),
            new("icuRules", database.IcuRules, "ICU_RULES", "daticurules"),
            new("builtinLocale", database.BuiltinLocale, "BUILTIN_LOCALE", "datlocale"),
        ];
        return all.Where(option => option.Value is not null);
    }

    private sealed record Option(string Field, string? Value, string Keyword, string Column);
}
