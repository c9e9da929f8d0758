using CsCheck;

namespace Redoubt.Cli.Tests.Manifests;

/// <summary>The <c>spec</c> of manifests as people write them: mostly right, in many spellings, with a slip now and then.</summary>
internal static class ManifestGenerator
{
    private static readonly Gen<string> Scalar = Gen.OneOf(
        "on", "Off", "yes", "N", "true", "FALSE", "tRue", "~", "null", "", "0", "010", "08", "0x1F", "0o17", "0b11", "1_000",
        "+3", "-1", "1.0", "1.10", ".5", "1e3", "1e21", "2.5e-7", "0.00001", "12345678901234567890", "1:30", "2026-03-01",
        "2026-03-01T14:03:00Z", "4MB", "'1'",
        "\"off\"", "!!str 12", "''", @"'C:\temp\new'", "'it''s'", "\"a\\nb\"", "\"K\\u00f6ln\"", "Köln 🐘", "a #b", "a#b", "'$(x); --'",
        "[a, b]", "{a: b}", "postgres", "pg_x", "A-b", "10Gi", "10GB", "1Ki", "35d");

    private static readonly Gen<string> Flag = Or("true", "True", "false", "False", "FALSE", "no", "yes", "off", "n");
    private static readonly Gen<string> Name = Or("a", "b", "shop", "_x1", "\"app\"", "'reporting'", "y_");
    private static readonly Gen<string> SqlName = Or("a", "b", "\"app\"", "My-app", "a@b.c", "'K \"ö\"'");
    private static readonly Gen<string> Ensure = Or("present", "absent");
    private static readonly Gen<string> Extensions = List(Gen.OneOf(
        Or("pg_trgm", "\"uuid-ossp\""), Map(("name!", Name), ("version", Or("'1.0'")), ("ensure", Ensure), ("shema?", Name))));

    private static readonly Gen<string> Size = Or("1Gi", "1.5Gi", "512Mi", "10G", "\"20Gi\"");
    private static readonly Gen<string> Resources = Map(
        ("requests", Map(("cpu", Or("1", "500m", "'2'")))), ("limits", Map(("memory", Size))));

    private static readonly Gen<string> Store = Map(
        ("url!", Or("s3://backups/shop", "\"s3://backups\"")), ("region!", Or("eu-central-1", "us-east-1")),
        ("endpoint", Or("http://127.0.0.1:9000")), ("secretName", Or("keys")));

    public static Gen<string> Spec { get; } = Map(
        ("postgres", Map(
            ("version", Or("17", "18", "17.0", "0x12")),
            ("parameters", Map(
                ("work_mem", Or("4MB", "4096")), ("app.a", Scalar), ("app.b", Scalar), ("App.C", Scalar), ("TimeZone", Or("UTC")),
                ("wal_level", Or("logical", "replica")), ("jit", Flag), ("fsync?", Flag), ("io_method?", Or("io_uring", "sync")))),
            ("pgHBA", List(Or("host all all 0.0.0.0/0 reject", "\"hostssl\\tall a 10.0.0.0/8 md5\""))))),
        ("database", Map(("name", SqlName), ("owner", SqlName), ("extensions", Extensions))),
        ("roles", List(Map(
            ("name!", SqlName), ("login", Flag), ("memberOf", List(Or("pg_monitor", "'a\"b'"))), ("ensure", Ensure), ("createdb", Flag)))),
        ("databases", List(Map(
            ("name!", SqlName), ("owner", Name), ("extensions", Extensions), ("ensure", Ensure), ("postInitSQL", List(Or("SELECT 1")))))),
        ("replicas", Or("0", "2", "15", "010", "+1")),
        ("compute", Map(("cacheSize", Size), ("prefetchMemory", Size), ("resources", Resources))),
        ("storage", Map(
            ("copies", Or("1", "3", "6")), ("groups", Or("1", "2", "64")), ("size", Size), ("zones", List(Or("a", "b", "c", "d"))),
            ("antiAffinity", Or("Required")), ("resources", Resources))),
        ("bootstrap", Map(
            ("initdb", Map(("encoding", Or("UTF8", "LATIN1")), ("localeProvider?", Or("icu", "libc")), ("providerLocale?", Or("de")))),
            ("snapshot?", Map(("name!", Name))),
            ("restore", Map(("objectStore!", Store), ("time", Or("2026-03-01T14:03:00Z")), ("lsn?", Or("0/1A2B")), ("follow?", Flag))))),
        ("objectStore", Store),
        ("retention?", Or("35d", "12h")),
        ("podMetadata?", Map(("labels", Map(("team", Scalar), ("redoubt.dev/role?", Name))))),
        ("paused", Flag),
        ("replicass?", Scalar));

    /// <summary>One of the usual spellings, seldom anything.</summary>
    private static Gen<string> Or(params string[] usual) => Gen.Frequency<string>((24, Gen.OneOf(usual)), (1, Scalar));

    private static Gen<string> List(Gen<string> item) => Gen.Select(item.Array[0, 2], Gen.Bool, (items, flow) =>
        items.Length == 0 || (flow && items.All(FitsBrackets)) ? $"[{string.Join(", ", items)}]"
        : string.Concat(items.Select(one => "\n  - " + Indent(Indent(one)))));

    /// <summary>A name with <c>!</c> is nearly always there, one with <c>?</c> seldom. Some fields come through a merge key.</summary>
    private static Gen<string> Map(params (string Name, Gen<string> Value)[] fields) => Gen.Select(
        fields.Aggregate(
            Gen.Const<(string Name, string Value)[]>([]),
            (earlier, field) => Gen.Select(earlier, field.Value, Gen.Int[0, 99], (all, value, dice) =>
                dice < field.Name[^1] switch { '!' => 97, '?' => 5, _ => 40 } ? [.. all, (field.Name.TrimEnd('!', '?'), value)] : all)),
        Gen.Int[0, 5],
        (all, style) => all.Length == 0 || (style < 2 && all.All(field => FitsBrackets(field.Value)))
            ? $"{{{string.Join(", ", all.Select(field => $"{field.Name}: {field.Value}"))}}}"
            : style == 2 ? "\n  <<: &base" + Indent(Block(all[..1])) + Block(all[1..]) : Block(all));

    private static string Block((string Name, string Value)[] fields) =>
        string.Concat(fields.Select(field => $"\n  {field.Name}: {Indent(field.Value)}"));

    private static string Indent(string text) => text.Replace("\n", "\n  ", StringComparison.Ordinal);

    private static bool FitsBrackets(string value) =>
        value.Length > 0 && !value.Contains('\n') && !value.Contains(" #", StringComparison.Ordinal);
}
